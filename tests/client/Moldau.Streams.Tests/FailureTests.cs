using System.Buffers;
using System.Threading.Tasks.Sources;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Client.Serialization;
using Moldau.Streams.Contract;
using Moldau.Streams.Testing;

namespace Moldau.Streams.Tests;

public sealed class FailureTests
{
    [Fact]
    public async Task Without_dead_letters_a_failure_names_its_record_and_commits_nothing()
    {
        TopologyDriver driver = Drive(app =>
        {
            var input = app.Stream<string, string>("in");
            input.To("out");
            input.Select(value => int.Parse(value)).To("numbers");
        });
        var failure = await Assert.ThrowsAsync<ProcessingException>(() => driver.SendAsync("in a 1", "in b x"));
        Assert.Equal(("select-2", 1), (failure.Operator, failure.Offset));
        Assert.IsType<FormatException>(failure.InnerException);
        Assert.Contains("DeadLetters", failure.Message, StringComparison.Ordinal);
        Assert.Equal(["a 1"], await driver.TakeAsync());
    }

    [Fact]
    public async Task A_failure_behind_a_cache_makes_the_last_record_of_the_row_a_dead_letter()
    {
        TopologyDriver driver = DriveCached(app =>
            app.DeadLetters("out").Stream<string, string>("in").GroupByKey().Count("n").ToStream().Select(n => 1 / (n - 2))
        );
        driver.Append("in a 1", "in a 2", "in b 3");
        await driver.CommitAllAsync();
        Assert.Equal(["a 2"], await driver.TakeAsync());
    }

    [Fact]
    public async Task A_failure_of_a_final_result_does_not_blame_the_record_that_closed_the_window()
    {
        TopologyDriver driver = Drive(app =>
            app.DeadLetters("failed")
                .Stream<string, string>("in")
                .GroupByKey()
                .Window(Windowing.Tumbling(Seconds(1), default))
                .Count("n")
                .WhenClosed()
                .Select(n => 1 / (n - 1))
        );
        await driver.SendAsync("in a x 0", "in b x 5");
        var letter = Assert.Single(await driver.ReadAsync<string, long>("failed"));
        Assert.Equal(('a', 1), (letter.Key![0], letter.Value));
    }

    [Fact]
    public void A_failure_of_the_shell_is_no_dead_letter()
    {
        Topology topology = Build(app => app.DeadLetters("failed").Stream<string, string>("in").ToTable("rows"));
        IStreamTask task = topology.CreateTask(new TaskStart(default, [], 0), new FullDisk());
        task.Add(new ConsumedRecord(task.Partitions[0], 0, new byte[1], new byte[1], timestamp: At(0)));
        Assert.Throws<IOException>(() => task.Process(1));
    }

    [Fact]
    public async Task A_missing_service_is_no_dead_letter()
    {
        TopologyDriver driver = Drive(app =>
            app.DeadLetters("failed")
                .Stream<string, Sale>("in")
                .SelectAsync((Sale sale, IFraudCheck fraud, CancellationToken stop) => fraud.ScoreAsync(sale, stop))
        );
        Assert.Contains(
            nameof(IFraudCheck),
            (await Assert.ThrowsAsync<ProcessingException>(() => driver.WriteAsync("in", "a", new Sale(1, "")))).Message
        );
    }

    [Fact]
    public async Task Calls_run_side_by_side_but_not_for_one_key_and_a_commit_waits_for_them()
    {
        TopologyDriver driver = Drive(app =>
            app.DeadLetters("failed")
                .Stream<string, string>("in")
                .SelectAsync((value, _) => ValueTask.FromResult($"{int.Parse(value)}"), parallel: 3)
                .To("out")
        );
        driver.Append("in a 1", "in a 2", "in b x", "in c ~", "in d 4", "in e 5");
        MemoryTask task = driver.Application.Tasks[0];
        task.Poll();
        Assert.Equal(6, task.Core.Process(9));
        Assert.Equal(3, task.Calls.Count);
        await task.RunAsync(task.Calls[2], default);
        await task.RunAsync(task.Calls[2], default);
        Assert.Equal((2, 0), (task.Calls.Count, task.Core.Counters.Produced));
        Assert.False(task.Core.Flush());
        await task.CommitAsync(default);
        Assert.Equal(["a 1", "a 2", "c ~", "d 4", "e 5"], await driver.TakeAsync());
        Assert.Equal(["b x"], await driver.TakeAsync("failed"));
    }

    [Fact]
    public void Slow_calls_stop_the_intake()
    {
        TopologyDriver driver = Drive(app =>
            app.Stream<string, string>("in").SelectAsync((value, _) => Task.FromResult(value), parallel: 2)
        );
        driver.Append([.. Enumerable.Range(0, 100).Select(i => $"in k{i} x")]);
        driver.Application.Tasks[0].Poll();
        Assert.Equal(8, driver.Application.Tasks[0].Core.Process(100));
    }

    [Fact]
    public async Task Serializers_of_sources_stores_and_sinks_wait_for_their_registry()
    {
        var registry = new RegistrySerde();
        var app = new TopologyBuilder(
            "app",
            SerdeSet.Default.With("in", RecordPart.Value, registry).With("out", RecordPart.Value, registry)
        );
        app.Stream<string, string>("in")
            .SelectMany(value => new[] { value, value + "'" })
            .Repartition("r")
            .ToTable("t")
            .ToStream()
            .To("out");
        var driver = new TopologyDriver(app.Build());
        await driver.SendAsync("in a 1", "in b 2");
        Assert.Equal(["a 1", "a 1'", "b 2", "b 2'"], await driver.TakeAsync());
        Assert.Equal(["app-r-repartition", "app-t-changelog", "in", "out"], registry.Known.Order());
    }

    [Fact]
    public async Task A_registry_that_is_down_makes_no_dead_letters()
    {
        var registry = new RegistrySerde { IsDown = true };
        var app = new TopologyBuilder("app", SerdeSet.Default.With("in", RecordPart.Value, registry));
        app.DeadLetters("failed").Stream<string, string>("in").To("out");
        var driver = new TopologyDriver(app.Build());
        await Assert.ThrowsAsync<HttpRequestException>(() => driver.SendAsync("in a 1"));
        registry.IsDown = false;
        await driver.AdvanceAsync(default);
        Assert.Equal(["a 1"], await driver.TakeAsync());
        Assert.Empty(driver.Warnings);
    }

    [Fact]
    public async Task A_processor_reaches_other_keys_but_only_during_its_call()
    {
        ProcessorContext<string, int, string>? kept = null;
        TopologyDriver driver = DriveCached(app =>
            app.Stream<string, string>("in")
                .Process<int, string>("p", (value, context) =>
                {
                    kept = context;
                    context.SetState(value, context.TryGetState(value, out int count) ? count + 1 : 1);
                    context.RemoveState(context.Key);
                    context.Emit(string.Concat(context.ReadStates()));
                })
                .To("out")
        );
        driver.Append("in z b", "in z a", "in b a");
        await driver.CommitAllAsync();
        Assert.Equal(["z [b, 1]", "z [a, 1][b, 1]", "b [a, 2]"], await driver.TakeAsync());
        Assert.Throws<InvalidOperationException>(() => kept!.SetState("a", 9));
    }

    /// <summary>Works for a topic only after the first call of PrepareAsync for it has been awaited, as the serializers with a registry do.</summary>
    private sealed class RegistrySerde : ISerde<string>
    {
        public HashSet<string> Known { get; } = [];

        public bool IsDown { get; set; }

        public void Serialize(string value, IBufferWriter<byte> target, SerializationContext context)
        {
            Assert.Contains(context.Topic, Known);
            Serdes.String.Serialize(value, target, context);
        }

        public string Deserialize(ReadOnlyMemory<byte> data, SerializationContext context)
        {
            Assert.Contains(context.Topic, Known);
            return Serdes.String.Deserialize(data, context);
        }

        public ValueTask PrepareAsync(string value, SerializationContext context, CancellationToken cancellation) =>
            FetchAsync(context.Topic);

        public ValueTask PrepareAsync(ReadOnlyMemory<byte> data, SerializationContext context, CancellationToken cancellation) =>
            FetchAsync(context.Topic);

        private ValueTask FetchAsync(string topic) => Known.Contains(topic) ? default : new ValueTask(new Fetch(this, topic), 0);

        /// <summary>Pending until somebody waits for it, without a race against another thread.</summary>
        private sealed class Fetch(RegistrySerde owner, string topic) : IValueTaskSource
        {
            private bool isDone;

            public ValueTaskSourceStatus GetStatus(short token) => isDone ? ValueTaskSourceStatus.Succeeded : ValueTaskSourceStatus.Pending;

            public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags)
            {
                isDone = true;
                continuation(state);
            }

            public void GetResult(short token) => owner.Known.Add(owner.IsDown ? throw new HttpRequestException("down") : topic);
        }
    }

    private sealed class FullDisk : ITaskHost
    {
        public int RecordBytesMax(string topic) => int.MaxValue;

        public void Expire(StoreDescription store, long beforeMs) { }

        public IOrderedStore OpenStore(StoreDescription store) => new MemoryStore();

        public IOrderedReader OpenGlobalStore(StoreDescription store) => new MemoryStore();

        public int PartitionCount(string topic) => 1;

        public void Send(in ProducerRecord record, StoreDescription? changelogOf)
        {
            if (changelogOf is not null)
                throw new IOException("no space");
        }

        public void Start(AsyncCall call) { }

        public void Report(in Incident incident) { }

        public IDisposable? BeginRecord(in ConsumedRecord record) => null;
    }
}
