using System.Buffers.Binary;
using System.Text;
using Confluent.Kafka;
using Moldau.Client;
using Moldau.Compat.Confluent;
using Moldau.Compat.ExactlyOnce;
using Moldau.Processes;
using Moldau.Streams;

namespace Moldau.Compat.Streams;

/// <summary>Tests that a topology in C# continues clients/WordCount.java: its offsets, its stores, and its open and closed windows.</summary>
[Trait("category", "long")]
public sealed class JavaHandoverTests : IDisposable
{
    private const int Partitions = 3;
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(4);
    private static readonly string[] Words = [.. "to be or not that is the question whether tis nobler in Prague Vltava řeka".Split(' ')];
    private readonly KafkaPeer _peer = Client.RequirePeer();
    private readonly TemporaryFolder _folder = new();
    private readonly long _firstMs = DateTimeOffset.UtcNow.AddHours(-1).ToUnixTimeSeconds() / 60 * 60_000;
    private readonly List<(string Word, int Second, bool IsLate)> _written = [];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public Task A_stopped_Java_word_count_is_continued_with_exact_totals_on_Moldau() =>
        RunAsync(new MoldauProgram(MoldauProgram.BuiltExecutable()));

    [Fact]
    public Task A_stopped_Java_word_count_is_continued_with_exact_totals_on_Apache_Kafka() => RunAsync(_peer);

    public void Dispose() => _folder.Dispose();

    private static Topology WordCount()
    {
        var app = new TopologyBuilder("words");
        var words = app.Stream<string, string>("lines").SelectMany(static line => line.Split(' ')).GroupBy(static word => word, "by-word");
        words.Count("totals").ToStream().To("totals");
        words
            .Window(Windowing.Tumbling(TimeSpan.FromMinutes(1), grace: TimeSpan.FromSeconds(30)))
            .Count("per-minute")
            .WhenClosed()
            .To("minutes");
        return app.Build();
    }

    private async Task RunAsync(NodeProgram program)
    {
        Client.Require(ForeignProgramFinder.Javac);
        var setup = new NodeSetup(_folder.File("node"), FreePorts.NextPair())
        {
            Settings = new Dictionary<string, string>
            {
                ["offsets.topic.num.partitions"] = "1",
                ["transaction.state.log.num.partitions"] = "1",
                ["log.cleaner.dedupe.buffer.size"] = "16777216",
            },
        };
        await using NodeProcess node = await NodeProcess.StartedAsync(program, setup, Token);
        var client = new ConfluentClient(setup.Bootstrap);
        foreach (string topic in new[] { "lines", "totals", "minutes" })
            await client.CreateTopicAsync(topic, Partitions);
        using var totals = new CommittedRecords(client, "totals", Partitions);

        await CountInJavaAsync(client, setup.Bootstrap, totals);
        Assert.Equal(MinutesBefore(1), await ReadMinutesAsync(client, 1));
        await CountInCSharpAsync(client, setup.Bootstrap, totals);
        Assert.Equal(MinutesBefore(4), await ReadMinutesAsync(client, 4));
        TestContext.Current.TestOutputHelper?.WriteLine($"{program.Name}: {_written.Count} words, {MinutesBefore(4).Length} final results");
    }

    // Leaves the first minute closed, the second one in its grace, and the third one open.
    private async Task CountInJavaAsync(ConfluentClient client, string bootstrap, CommittedRecords totals)
    {
        await using var java = new JavaApplication(
            _peer,
            "",
            ForeignProgramFinder.Script("WordCount.java"),
            bootstrap,
            _folder.File("java")
        );
        java.Start();
        foreach (int second in new[] { 10, 50, 100, 130 })
        {
            await WriteAsync(client, second);
            await CatchUpAsync(totals, () => java.HasFailed, () => java.Log);
        }

        Assert.Equal(143, await java.StopAsync(Token));
    }

    private async Task CountInCSharpAsync(ConfluentClient client, string bootstrap, CommittedRecords totals)
    {
        await using KafkaClient kafka = KafkaClient.Create(bootstrap);
        var instance = new StreamsInstance(kafka, WordCount(), new() { Storage = StateStorage.InDirectory(_folder.File("csharp")) });
        using var stopping = new CancellationTokenSource();
        // The first record is late only if the clock of the Java application goes on.
        await WriteAsync(client, 20, isLate: true);
        Task running = instance.RunAsync(stopping.Token);
        try
        {
            foreach (int second in new[] { 110, 170, 200, 290 })
            {
                await CatchUpAsync(totals, () => running.IsCompleted, () => $"{instance.Status}");
                await WriteAsync(client, second);
            }

            await CatchUpAsync(totals, () => running.IsCompleted, () => $"{instance.Status}");
        }
        finally
        {
            await stopping.CancelAsync();
            await running;
        }
    }

    /// <summary>Writes a line to each partition, in which each word occurs a different number of times.</summary>
    private async Task WriteAsync(ConfluentClient client, int second, bool isLate = false)
    {
        using IProducer<byte[]?, byte[]?> producer = client.Producer(static config => config.EnableIdempotence = true);
        for (int partition = 0; partition < Partitions; partition++)
        {
            string[] line = [.. Words.SelectMany((word, i) => Enumerable.Repeat(word, 1 + ((i + second + partition) % 7)))];
            _written.AddRange(line.Select(word => (word, second, isLate)));
            var message = new Message<byte[]?, byte[]?>
            {
                Value = Encoding.UTF8.GetBytes(string.Join(' ', line)),
                Timestamp = new Timestamp(_firstMs + (second * 1000L), TimestampType.CreateTime),
            };
            await producer.ProduceAsync(new TopicPartition("lines", partition), message, Token);
        }
    }

    /// <summary>Waits for the exact total of each word. Lines with a later time could otherwise overtake others in the repartition topic.</summary>
    private async Task CatchUpAsync(CommittedRecords totals, Func<bool> hasEnded, Func<string> log)
    {
        Dictionary<string, long> expected = _written
            .GroupBy(static each => each.Word)
            .ToDictionary(static same => same.Key, Enumerable.LongCount);
        KeyValuePair<string, long>[] missing = await Client.EventuallyAsync(
            MissingAsync,
            left => left.Length == 0 || hasEnded(),
            Token,
            Patience
        );
        Assert.True(missing.Length == 0, $"these totals did not come: {string.Join(", ", missing)}\n{log()}");

        async Task<KeyValuePair<string, long>[]> MissingAsync()
        {
            await totals.ReachAsync(int.MaxValue, TimeSpan.FromMilliseconds(200), Token);
            Dictionary<string, long> latest = [];
            foreach (Message<byte[], byte[]> total in totals.Read.Select(static record => record.Message))
                latest[Encoding.UTF8.GetString(total.Key)] = BinaryPrimitives.ReadInt64BigEndian(total.Value);
            return [.. expected.Except(latest)];
        }
    }

    private string[] MinutesBefore(int minute) =>
        [
            .. _written
                .Where(each => !each.IsLate && each.Second / 60 < minute)
                .CountBy(static each => $"{each.Word} in minute {each.Second / 60}")
                .Select(static count => $"{count.Key}: {count.Value}")
                .Order(StringComparer.Ordinal),
        ];

    // The markers of the last transaction follow its commit.
    private Task<string[]> ReadMinutesAsync(ConfluentClient client, int minutes) =>
        Client.EventuallyAsync(
            () =>
                Task.FromResult(
                    Enumerable
                        .Range(0, Partitions)
                        .SelectMany(partition => client.ReadAll("minutes", partition))
                        .Select(record => Describe(record.Message))
                        .Order(StringComparer.Ordinal)
                        .ToArray()
                ),
            read => read.Length >= minutes * Words.Length,
            Token
        );

    private string Describe(Message<byte[], byte[]> result)
    {
        long minute = (BinaryPrimitives.ReadInt64BigEndian(result.Key.AsSpan(^sizeof(long))) - _firstMs) / 60_000;
        return $"{Encoding.UTF8.GetString(result.Key[..^sizeof(long)])} in minute {minute}: {BinaryPrimitives.ReadInt64BigEndian(result.Value)}";
    }
}
