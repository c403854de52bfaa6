using System.Diagnostics;
using System.Text.Json;
using Microsoft.EntityFrameworkCore;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Consuming;
using Moldau.Client.EntityFrameworkCore;
using Moldau.Processes;

namespace OutboxBench;

/// <summary>Runs the parts of the benchmark on one PostgreSQL server and one broker, each trial with a database and a topic of its own.</summary>
internal sealed class Trials(PostgresServer postgres, string brokers) : IAsyncDisposable
{
    private const int PerSecond = 200;

    private readonly KafkaClient client = KafkaClient.Create(brokers);
    private int places;

    public ValueTask DisposeAsync() => client.DisposeAsync();

    /// <summary>Gets how many of the most expensive SQL statements each trial prints.</summary>
    public int Statements { get; init; }

    public async Task ThroughputAsync(int orders)
    {
        await MoldauThroughputAsync(orders);
        await ThroughputAsync("Moldau, batch handler", MoldauShop.StartWithBatchWorkerAsync, orders);
    }

    public Task MoldauThroughputAsync(int orders) => ThroughputAsync("Moldau", MoldauShop.StartWithWorkerAsync, orders);

    public Task WolverineThroughputAsync(int orders) =>
        ThroughputAsync("Wolverine", static place => WolverineShop.StartAsync(place, listens: true), orders);

    /// <summary>Measures from the first order until the last invoice has committed.</summary>
    private async Task ThroughputAsync(string name, Func<Place, Task<Shop>> start, int orders)
    {
        Place place = await CreateAsync();
        await using MoldauShop.Db db = Open(place);
        await using Shop shop = await start(place);
        await RunAsync(0);
        WorkProfile work = await WorkProfile.BeginAsync(place, Statements);
        var clock = Stopwatch.StartNew();
        await RunAsync(orders);
        Console.WriteLine(
            $"throughput, {name}: {orders / clock.Elapsed.TotalSeconds:0} orders/s, {await db.Invoices.CountAsync() - 2 * orders} duplicates"
        );
        await work.PrintAsync(orders);

        async Task RunAsync(int first)
        {
            await Parallel.ForAsync(
                first,
                first + orders,
                new ParallelOptions { MaxDegreeOfParallelism = Place.Parallel },
                async (number, _) => await shop.PlaceAsync(number)
            );
            while (await db.Invoices.CountAsync() < first + orders)
                await Task.Delay(50);
        }
    }

    /// <summary>Measures from the commit in an instance without the relay to a consumer, while scheduled rows wait.</summary>
    public async Task LatencyAsync(int orders)
    {
        Place place = await CreateAsync();
        int scheduled = 250 * orders;
        await LoadAsync(place, scheduled, DateTimeOffset.UtcNow.AddDays(3).ToUnixTimeMilliseconds());
        await using Shop relay = await MoldauShop.StartAsync(place);
        await using Shop writer = await MoldauShop.StartAsync(place, options: new OutboxOptions { RunsRelay = false });
        await LatencyAsync($"Moldau with {scheduled} scheduled rows", place, writer, orders);
    }

    /// <summary>Measures the same for Wolverine, which sends from the writer's memory and without a Kafka transaction.</summary>
    public async Task WolverineLatencyAsync(int orders)
    {
        Place place = await CreateAsync();
        await using Shop writer = await WolverineShop.StartAsync(place, listens: false);
        await LatencyAsync("Wolverine", place, writer, orders);
    }

    private async Task LatencyAsync(string name, Place place, Shop writer, int orders)
    {
        int warmUp = 2 * orders;
        WorkProfile work = await WorkProfile.BeginAsync(place, Statements);
        using var profile = new LatencyProfile();
        long[] committed = new long[warmUp + orders],
            received = new long[warmUp + orders];
        Task reading = ReadAsync(place, committed.Length, record =>
            received[JsonSerializer.Deserialize<Order>(record.Value.Span, JsonSerializerOptions.Web)!.Number] = Stopwatch.GetTimestamp()
        );
        List<Task> writes = [];
        for (var clock = Stopwatch.StartNew(); writes.Count < committed.Length; await Task.Delay(1))
        {
            while (writes.Count < Math.Min(committed.Length, clock.Elapsed.TotalSeconds * PerSecond))
                writes.Add(WriteAsync(writes.Count));
        }

        await Task.WhenAll([reading, .. writes]);
        double[] all = [.. committed.Zip(received, static (from, to) => Stopwatch.GetElapsedTime(from, to).TotalMilliseconds)];
        profile.Print(all.Chunk(PerSecond));
        double[] ms = [.. all.Skip(warmUp).Order()];
        Console.WriteLine(
            $"latency at {PerSecond}/s, {name}: p50 {ms[orders / 2]:0.0} ms, p99 {ms[orders * 99 / 100]:0.0} ms, max {ms[^1]:0.0} ms"
        );
        await work.PrintAsync(committed.Length);

        async Task WriteAsync(int number)
        {
            await writer.PlaceAsync(number);
            committed[number] = Stopwatch.GetTimestamp();
        }
    }

    /// <summary>Measures speed and memory for each tenth of a backlog.</summary>
    public async Task DrainAsync(int rows)
    {
        Place place = await CreateAsync();
        await LoadAsync(place, rows, dueAtMs: 0);
        GC.Collect();
        await using Shop relay = await MoldauShop.StartAsync(place);
        var clock = Stopwatch.StartNew();
        int read = 0;
        await ReadAsync(place, rows, _ =>
        {
            if (++read % (rows / 10) != 0)
                return;
            Console.WriteLine(
                $"drain, {read} rows: {rows / 10 / clock.Elapsed.TotalSeconds:0} rows/s, working set {Environment.WorkingSet >> 20} MiB"
            );
            clock.Restart();
        });
    }

    private static MoldauShop.Db Open(Place place) =>
        new(new DbContextOptionsBuilder<MoldauShop.Db>().UseNpgsql(place.Database, static npgsql => npgsql.CommandTimeout(3600)).Options);

    private static async Task LoadAsync(Place place, int rows, long dueAtMs)
    {
        await using MoldauShop.Db db = Open(place);
        await db.Database.ExecuteSqlAsync(
            $"""
            INSERT INTO "KafkaOutboxRecord" ("MessageId", "Batch", "DueAtMs", "AddedAtMs", "KeyHash", "Bytes", "Topic", "Key", "Value", "IsKeyDraft", "IsValueDraft")
            SELECT lpad(to_hex(n), 32, '0')::uuid, 0, {dueAtMs}, {DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()}, n, 200, {place.Name}, int4send(n), {new byte[
                100
            ]}, false, false
            FROM generate_series(1, {rows}) n;
            CHECKPOINT
            """
        );
    }

    private async Task<Place> CreateAsync()
    {
        string name = $"orders{++places}";
        var place = new Place(name, postgres.ConnectionTo(name), brokers);
        (await client.Admin.Topics.CreateAsync([new NewTopic(name, Place.Partitions)]))[0].ThrowIfFailed();
        await using MoldauShop.Db db = Open(place);
        await db.Database.EnsureCreatedAsync();
        return place;
    }

    private async Task ReadAsync(Place place, int records, Action<ConsumedRecord> read)
    {
        await using var consumer = new Consumer(
            client,
            new ConsumerOptions { IsolationLevel = IsolationLevel.ReadCommitted, OffsetReset = OffsetReset.Earliest }
        );
        consumer.Assign(Enumerable.Range(0, Place.Partitions).Select(number => new Moldau.Protocol.TopicPartition(place.Name, number)));
        await foreach (ConsumedRecord record in consumer.ReadAsync().Take(records))
            read(record);
    }
}
