using System.Buffers;
using Microsoft.Extensions.DependencyInjection;
using Moldau.Client.Serialization;
using static Moldau.Streams.Cluster.Tests.Instances.Scenes;

namespace Moldau.Streams.Cluster.Tests.Instances;

/// <summary>Tests asynchronous calls and serializers that wait, in virtual time.</summary>
[Trait("category", "full")]
public sealed class CallTests
{
    [Fact]
    public Task Calls_run_side_by_side_in_scopes_of_their_own_and_may_take_longer_than_a_transaction() =>
        PlayAsync(async kafka =>
        {
            List<Lookup> created = [];
            Machine one = new(kafka, "one", LooksUp)
            {
                Services = service => new ServiceCollection().AddScoped(_ => Lookup.Add(created, service.Time)).BuildServiceProvider(),
            };
            await kafka.SendAsync(Keys(4));
            await one.Start().UntilProblemAsync("a commit waits for calls");
            Assert.Equal(4, created.Count);
            Assert.Equal(Keys(4).Select(static key => $"{key}=found"), await one.OutputAsync("out", 4));
            Assert.Equal(4, created.Count(static each => each.IsDisposed));
        });

    [Fact]
    public Task A_stop_cancels_calls_after_its_timeout_and_their_records_are_processed_again() =>
        PlayAsync(async kafka =>
        {
            List<Lookup> created = [];
            Machine one = new(kafka, "one", LooksUp)
            {
                Services = service => new ServiceCollection().AddScoped(_ => Lookup.Add(created, service.Time)).BuildServiceProvider(),
            };
            await kafka.SendAsync("a");
            await one.Start().UntilAsync(() => created.Count == 1);
            long began = kafka.Time.GetTimestamp();
            await one.StopAsync();
            Assert.InRange(kafka.Time.GetElapsedTime(began).TotalSeconds, 15, 20);
            Assert.True(created[0].IsDisposed && one.HasLogged(612));
            Assert.Equal(["a=found"], await one.Start().OutputAsync("out", 1));
        });

    [Fact]
    public Task A_join_runs_beside_a_task_whose_calls_make_each_commit_slow() =>
        PlayAsync(async kafka =>
        {
            await kafka.CreateTopicAsync("visits");
            await kafka.CreateTopicAsync("names");
            await kafka.CreateTopicAsync("greetings");
            await kafka.ProduceAsync("names", "a", "Anna");
            Machine one = new(kafka, "one", LooksUpAndJoins)
            {
                Services = static service => new ServiceCollection().AddScoped(_ => new Lookup(service.Time)).BuildServiceProvider(),
            };
            await one.RunAsync();
            await kafka.WaitUntilIdleAsync("app");
            await kafka.SendAsync(Enumerable.Repeat("a", 1000));
            await one.OutputAsync("out", 1);
            await kafka.ProduceAsync("visits", "a", "x");
            await kafka.WaitAsync(600);
            Assert.Equal(["a=Anna"], await one.OutputAsync("greetings", 1));
        });

    [Fact]
    public Task A_call_whose_services_were_disposed_ends_the_instance_and_writes_no_tombstone() =>
        PlayAsync(async kafka =>
        {
            ServiceProvider services = new ServiceCollection().AddScoped(_ => new Lookup(kafka.Time)).BuildServiceProvider();
            Machine one = await new Machine(kafka, "one", LooksUp) { Services = _ => services, MayFail = true }.RunAsync();
            await services.DisposeAsync();
            await kafka.SendAsync("a");
            Mentions(await one.FailsAsync<ProcessingException>(), "disposed");
            Assert.Empty(await kafka.ReadAllAsync("out"));
        });

    [Fact]
    public Task A_store_whose_serializer_has_to_ask_for_a_schema_counts_exactly() =>
        PlayAsync(async kafka =>
        {
            await kafka.SendAsync("a", "a");
            Machine one = kafka.Counter("one");
            one.Serdes = SerdeSet.Default.With(new SlowSerde(kafka.Time));
            Assert.Equal(["a=1", "a=2"], await one.Start().OutputAsync("out", 2));
        });

    private static void LooksUp(TopologyBuilder app) =>
        app.Stream<string, string>("in")
            .SelectAsync(static (string _, Lookup lookup, CancellationToken stop) => lookup.FindAsync(stop), parallel: 4)
            .To("out");

    private static void LooksUpAndJoins(TopologyBuilder app)
    {
        LooksUp(app);
        app.Stream<string, string>("visits").Join(app.Table<string, string>("names"), static (_, name) => name).To("greetings");
    }

    private sealed class Lookup(TimeProvider time) : IDisposable
    {
        public bool IsDisposed { get; private set; }

        public static Lookup Add(List<Lookup> created, TimeProvider time)
        {
            created.Add(new Lookup(time));
            return created[^1];
        }

        public async Task<string> FindAsync(CancellationToken stop)
        {
            await Task.Delay(TimeSpan.FromSeconds(45), time, stop);
            return "found";
        }

        public void Dispose() => IsDisposed = true;
    }

    private sealed class SlowSerde(TimeProvider time) : ISerde<long>
    {
        private Task? schema;

        public ValueTask PrepareAsync(long value, SerializationContext context, CancellationToken cancellation) =>
            new(schema ??= Task.Delay(TimeSpan.FromSeconds(1), time, cancellation));

        public void Serialize(long value, IBufferWriter<byte> target, SerializationContext context)
        {
            Assert.True(schema!.IsCompleted);
            Serdes.Int64.Serialize(value, target, context);
        }

        public long Deserialize(ReadOnlyMemory<byte> data, SerializationContext context) => Serdes.Int64.Deserialize(data, context);
    }
}
