using System.IO.Compression;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Client.Serialization;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Streams.Contract;
using Moldau.Streams.Disk;
using Moldau.Streams.Instances;
using Moldau.Testing;
using static Moldau.Streams.Cluster.Tests.Instances.Scenes;

namespace Moldau.Streams.Cluster.Tests.Instances;

/// <summary>Continues the topics, offsets and files that release 900abe9f has left, with unread records in its repartition topics.</summary>
/// <remarks>
/// To record the state of a release, put its Moldau.Streams.dll into a copy of the bin folder, and run <see cref="A_stopped_application_is_recorded"/>
/// there with the path of the new file in MOLDAU_RECORD_STATE.
/// </remarks>
public sealed class ReleasedStateTests
{
    private static readonly JsonSerializerOptions Json = new() { TypeInfoResolver = new DefaultJsonTypeInfoResolver() };
    private static readonly string[] Inputs = ["customers", "orders", "clicks", "invoices", "payments", "labels"];
    private static readonly DateTimeOffset Start = new(2025, 12, 31, 23, 0, 0, TimeSpan.Zero);

    [Fact]
    public Task Its_local_stores_open_with_their_rows() =>
        PlayAsync(async kafka =>
        {
            Snapshot released = Load();
            Machine one = Shop(kafka);
            released.CopyFilesTo(one.Storage);
            var topics = new SessionTopics(
                released.ClusterId,
                null!,
                released.Topics.ToDictionary(static each => each.Name, static each => new KnownTopic(Uuid.Parse(each.Id), 1, 0, null, 0))
            );
            StoreDescription[] stores =
            [
                .. one.Topology().SubTopologies.SelectMany(static sub => sub.Stores).Where(store => topics.ByName.ContainsKey(store.Topic)),
            ];
            Assert.Equal(11, stores.Length);
            foreach (StoreDescription store in stores)
            {
                var kept = new KeptStore(store, 0, topics, new StateDisk(one.Storage, kafka.Client.Scheduler, 1 << 20));
                await kept.Disk.OpenAsync();
                var expected = Testing.MemoryApplication.Restore(
                    store,
                    released.Topics.Single(each => each.Name == store.Topic).Consumed()
                );
                Assert.NotEmpty(expected.Entries);
                Assert.All(expected.Entries, entry =>
                    Assert.True(kept.Disk.TryGet(entry.Key, out var value) && value.Span.SequenceEqual(entry.Value))
                );
                await kept.Disk.CloseAsync();
            }
        });

    [Fact]
    public Task Its_changelogs_repartition_topics_and_offsets_continue_exactly() =>
        PlayAsync(async kafka =>
        {
            await Load().RestoreAsync(kafka);
            Machine one = await Shop(kafka).RunAsync();
            await SendAsync(kafka, "orders o1 bob,7 20", "customers ann west 21", "payments o2 paid 22", "clicks c x 23");
            await SendAsync(kafka, "clicks c x 200", "payments o8 paid 200");
            await kafka.WaitAsync(30);
            Assert.Equal(["bob=12", "ann=0"], await RowsAsync<long>(one, "totals", "bob", "ann"));
            Assert.Equal(["o1=south", "o2=south"], await RowsAsync<string>(one, "regions", "o1", "o2"));
            Assert.Equal(["c=timer 3", "o1=unpaid", "o2=paid", "stop=Stop 1", "x=X 3"], Sorted(await one.OutputAsync("out", 5)));
            Mentions(one.Entries.Single(static entry => entry.Id == 621).Text, "Visits.calls");
            Assert.Empty(one.Status!.Problems);
        });

    [Fact]
    public Task A_stopped_application_is_recorded() =>
        PlayAsync(async kafka =>
        {
            foreach (string topic in Inputs)
                await kafka.CreateTopicAsync(topic);
            await SendAsync(kafka, "labels x X 0", "labels stop Stop 0", "customers ann north 1", "customers bob south 1");
            await SendAsync(kafka, "orders o1 ann,10 2", "orders o2 ann,5 3", "clicks c x 4");
            await SendAsync(kafka, "invoices o1 x 2", "invoices o2 x 3", "payments o9 paid 5");
            string? path = Environment.GetEnvironmentVariable("MOLDAU_RECORD_STATE");
            Machine one = Shop(kafka);
            (one.Build, one.MayFail) = (app => Describe(path is null ? Waive(app) : app, stops: true), true);
            await one.RunAsync();
            await kafka.WaitAsync(5);
            await one.StopAsync();
            await SendAsync(kafka, "orders o2 bob,5 10", "clicks d stop 11", "clicks c x 12");
            await one.Start().FailsAsync<ProcessingException>();
            Snapshot snapshot = await Snapshot.TakeAsync(kafka, one.Storage);
            Assert.Equal(3, snapshot.Topics.Count(static topic => topic.Entries.Any(entry => entry.Offset >= topic.Offset)));
            if (path is null)
                return;
            using var file = new GZipStream(File.Create(path), CompressionLevel.SmallestSize);
            JsonSerializer.Serialize(file, snapshot, Json);
        });

    // A method of its own, because 900abe9f neither has nor needs the waiver.
    private static TopologyBuilder Waive(TopologyBuilder app) => app.Forget<Visits>("calls");

    private static Machine Shop(SimulatedKafka kafka) =>
        new(kafka, "one", static app => Describe(app, stops: false)) { Serdes = SerdeSet.Default.WithJson(Json) };

    private static void Describe(TopologyBuilder app, bool stops)
    {
        Table<string, Order> orders = app.Stream<string, string>("orders").Select(Order.Parse).ToTable("orders");
        orders.Join(app.Table<string, string>("customers"), static order => order.Customer, static (_, region) => region, "regions");
        orders
            .GroupBy(static order => order.Customer, "by-customer")
            .Aggregate("totals", 0L, static (sum, order) => sum + order.Total, static (sum, order) => sum - order.Total);
        app.Stream<string, string>("invoices")
            .LeftJoin(
                app.Stream<string, string>("payments"),
                Windowing.Within(TimeSpan.FromSeconds(20), default),
                static (_, payment) => payment ?? "unpaid",
                "due"
            )
            .To("out");
        RecordStream<string, string> clicks = app.Stream<string, string>("clicks");
        clicks.Process<Visits, string>("visits", Visit, static context => context.Emit($"timer {context.State!.Count}")).To("out");
        clicks
            .KeyBy(static page => page, "by-page")
            .Select(page => stops && page == "stop" ? throw new FormatException() : page)
            .GroupByKey()
            .Window(Windowing.Tumbling(TimeSpan.FromMinutes(1), default))
            .Count("pages")
            .WhenClosed()
            .KeyBy(static (window, _) => window.Key)
            .Join(app.GlobalTable<string, string>("labels"), static (page, _) => page, static (count, label) => $"{label} {count}")
            .To("out");
    }

    private static void Visit(string page, ProcessorContext<string, Visits, string> context)
    {
        if (context.Key == "c" && !context.HasState)
            context.SetTimer(context.Time.AddSeconds(100));
        context.State = (context.State ?? new()).Next();
    }

    private static Snapshot Load()
    {
        using var file = new GZipStream(
            File.OpenRead(Path.Combine(AppContext.BaseDirectory, "Instances", "900abe9f.json.gz")),
            CompressionMode.Decompress
        );
        return JsonSerializer.Deserialize<Snapshot>(file, Json)!;
    }

    private static async Task SendAsync(SimulatedKafka kafka, params string[] records)
    {
        foreach (string[] parts in records.Select(static record => record.Split(' ')))
            await kafka.ProduceAsync(
                new ProducerRecord(parts[0], Encoding.UTF8.GetBytes(parts[1]), Encoding.UTF8.GetBytes(parts[2]))
                {
                    Timestamp = Start.AddSeconds(int.Parse(parts[3])),
                }
            );
    }

    private static async Task<List<string>> RowsAsync<T>(Machine machine, string store, params string[] keys)
    {
        List<string> rows = [];
        foreach (string key in keys)
            rows.Add($"{key}={await machine.Instance.Query<string, T>(store).GetValueOrDefaultAsync(key)}");
        return rows;
    }

    private sealed record Order(string Customer, long Total)
    {
        public static Order Parse(string text) => new(text.Split(',')[0], long.Parse(text.Split(',')[1]));
    }

    private sealed class Visits
    {
        private int calls;

        public int Count { get; set; }

        public Visits Next() => new() { Count = Count + 1, calls = calls + 1 };
    }

    private sealed record Entry(long Offset, byte[]? Key, byte[]? Value, DateTimeOffset Time, Dictionary<string, byte[]?> Headers)
    {
        public RecordHeader[] RecordHeaders() => [.. Headers.Select(static header => new RecordHeader(header.Key, header.Value))];
    }

    private sealed record Topic(string Name, string Id, Entry[] Entries, long? Offset, string? Metadata)
    {
        public IEnumerable<Client.Consuming.ConsumedRecord> Consumed() =>
            Entries.Select(each => new Client.Consuming.ConsumedRecord(
                new(Name, 0),
                each.Offset,
                each.Key,
                each.Value,
                each.RecordHeaders(),
                each.Time
            ));
    }

    private sealed record Snapshot(string ClusterId, List<Topic> Topics, Dictionary<string, byte[]> Files)
    {
        public static async Task<Snapshot> TakeAsync(SimulatedKafka kafka, IStateFolder folder)
        {
            Snapshot snapshot = new((await kafka.Client.Admin.Cluster.DescribeAsync()).ClusterId, [], []);
            IReadOnlyList<CommittedOffset> offsets = await kafka.Client.Admin.Groups.OffsetsAsync("app");
            string[] names =
            [
                .. (await kafka.Client.Admin.Topics.ListAsync()).Select(static each => each.Name).Where(static name => name[0] != '_'),
            ];
            foreach (var topic in await kafka.Client.Admin.Topics.DescribeAsync([.. names.Except(["in", "out"])]))
            {
                IEnumerable<Entry> entries =
                    from each in await kafka.ReadAllAsync(topic.Name)
                    select new Entry(each.Offset, each.KeyBytes, each.ValueBytes, each.Timestamp, each.Headers.ToDictionary());
                var own = offsets
                    .Where(each => each.Partition.Topic == topic.Name)
                    .Select(static each => (each.Offset, each.Metadata))
                    .ToArray();
                snapshot.Topics.Add(
                    new(topic.Name, $"{topic.Id}", [.. entries], own is [var first] ? first.Offset : null, own.FirstOrDefault().Metadata)
                );
            }

            foreach (string name in folder.List())
            {
                using IStateFile file = folder.Open(name);
                file.Read(0, snapshot.Files[name] = new byte[file.Length]);
            }

            return snapshot;
        }

        public void CopyFilesTo(IStateFolder folder)
        {
            foreach ((string name, byte[] bytes) in Files)
            {
                using IStateFile file = folder.Create(name);
                file.Write(0, bytes);
            }
        }

        // A changelog repeats records in the place of its transaction markers, to reach the committed end. Other offsets move instead.
        public async Task RestoreAsync(SimulatedKafka kafka)
        {
            foreach (Topic topic in Topics)
            {
                bool isChangelog = topic.Name.EndsWith("-changelog", StringComparison.Ordinal);
                await kafka.CreateTopicAsync(
                    topic.Name,
                    1,
                    new Dictionary<string, string> { ["cleanup.policy"] = isChangelog ? "compact" : "delete" }
                );
                long last;
                foreach (Entry entry in topic.Entries)
                {
                    var record = new ProducerRecord(topic.Name, entry.Key, entry.Value)
                    {
                        Timestamp = entry.Time,
                        Headers = entry.RecordHeaders(),
                    };
                    do last = (await kafka.ProduceAsync(record)).Offset;
                    while (isChangelog && last < entry.Offset + (entry == topic.Entries[^1] ? 1 : 0));
                }

                if (topic.Offset is { } offset)
                    await kafka.Client.Admin.Groups.AlterOffsetsAsync(
                        "app",
                        [
                            new CommittedOffset(
                                new(topic.Name, 0),
                                topic.Entries.Count(each => each.Offset < offset),
                                Metadata: topic.Metadata
                            ),
                        ]
                    );
            }
        }
    }
}
