using System.Text;
using Moldau.Load.Compare.Report;
using Moldau.Load.Tables;
using Moldau.Processes;
using Npgsql;

namespace Moldau.Load.Sinks;

/// <summary>Measures the Parquet sink beside the table worker, and the JDBC sink beside bare loops, in turns.</summary>
/// <param name="earlier">The worker of an earlier release, which is one more peer of both sinks; or null.</param>
internal sealed class SinksBench(SinksOptions options, OrderNode node, ConnectWorkerProcess connect, ConnectWorkerProcess? earlier)
{
    private readonly StringBuilder rows = new();

    private int Upserts => options.Records / 20;

    public static async Task RunAsync(SinksOptions options)
    {
        await using OrderNode node = await OrderNode.StartAsync(options.Executable);
        await using ConnectWorkerProcess connect = new(node, node.Executable, "connect");
        await using ConnectWorkerProcess? earlier = options.Earlier is null ? null : new(node, options.Earlier, "earlier");
        SinksBench bench = new(options, node, connect, earlier);
        if (options.Sinks.HasFlag(MeasuredSinks.Parquet))
            await bench.MeasureParquetAsync();
        if (options.Sinks.HasFlag(MeasuredSinks.Jdbc))
            await bench.MeasureUpsertsAsync();
        if (options.Results is { } page)
            ResultsFile.Write(Path.Combine(RepositoryFolder.Root, page), "sinks", bench.Report());
    }

    private string Report()
    {
        int millions = options.Records / 1_000_000;
        string command = $"dotnet run -c Release --project bench/Load -- sinks --rounds {options.Rounds} --millions {millions}";
        return $"""
            ## Sinks

            {Machine.Describe()}; commit {Machine.Commit(RepositoryFolder.Root)}.
            `{command}{(earlier is null ? "" : " --earlier PROGRAM")}`: {millions} million orders into MinIO, and {Ingest.Figure(
                Upserts
            )} upserts into PostgreSQL.
            Each figure, also a ratio, is the median of {options.Rounds} rounds.

            | | sink | peer | ratio |
            |---|---:|---:|---:|
            {rows}
            """;
    }

    private async Task MeasureParquetAsync()
    {
        if (StoreServer.Absence(StoreServerKind.Minio) is { } absence)
        {
            Console.WriteLine(absence);
            return;
        }

        await using StoreServer minio = await StoreServer.StartAsync(StoreServerKind.Minio, CancellationToken.None);
        await using var tables = new TableWorkerProcess(node, minio.UrlOf("lake"));
        Writer[] writers =
        [
            .. SinksOf(
                (worker, topic, round) => worker.IngestAsync(topic, $"parquet{round}", ParquetSink(minio, $"{worker.Group}{round}"))
            ),
            new("the table worker", (topic, round) => tables.IngestAsync(topic, $"table{round}", $"s3://moldau/lake/table{round}")),
        ];
        await InTurnsAsync(new("avro", node.SchemaId, options.Records), writers);
        foreach (Writer peer in writers[1..])
        {
            Compare("Parquet", writers[0], peer);
            Row("… peak resident memory (MB)", writers[0].Runs[^1..], peer.Runs[^1..], static run => run.PeakBytes / 1e6);
        }
    }

    private async Task MeasureUpsertsAsync()
    {
        if (!ForeignProgramFinder.Postgres.IsHere)
        {
            Console.WriteLine(ForeignProgramFinder.Postgres.Absence);
            return;
        }

        await using PostgresServer postgres = await PostgresServer.StartedAsync();
        await using NpgsqlConnection connection = new(postgres.ConnectionTo("postgres"));
        await connection.OpenAsync();
        BareUpserts bare = new(connection);
        Dictionary<string, string> digests = [];
        Writer[] writers =
        [
            .. SinksOf((worker, topic, round) => CheckedAsync(topic, () => worker.IngestAsync(topic, $"jdbc{round}", JdbcSink(postgres)))),
            new("Npgsql with a statement for each row", (topic, _) => CheckedAsync(topic, () => bare.ByRowAsync(topic))),
            new("Npgsql with an array for each column", (topic, _) => CheckedAsync(topic, () => bare.ByColumnAsync(topic))),
        ];
        await InTurnsAsync(new("upserts", node.SchemaId, Upserts) { Keys = Upserts / 2 }, writers);
        foreach (Writer peer in writers[1..])
            Compare("JDBC", writers[0], peer);

        async Task<Ingest> CheckedAsync(OrderTopic topic, Func<Task<Ingest>> write)
        {
            await bare.ResetAsync();
            Ingest ingest = await write();
            string digest = await bare.DigestAsync();
            return digests.TryAdd(topic.Name, digest) || digests[topic.Name] == digest
                ? ingest
                : throw new InvalidOperationException($"the writers leave different rows: {digests[topic.Name]} and {digest}");
        }
    }

    private IEnumerable<Writer> SinksOf(Func<ConnectWorkerProcess, OrderTopic, int, Task<Ingest>> write)
    {
        yield return new("the sink", (topic, round) => write(connect, topic, round));
        if (earlier is not null)
            yield return new("the other build", (topic, round) => write(earlier, topic, round));
    }

    private async Task InTurnsAsync(OrderTopic topic, Writer[] writers)
    {
        OrderTopic warmup = topic with { Name = topic.Name + "_warmup", Records = topic.Records / 4, Keys = topic.Keys / 4 };
        await warmup.WriteAsync(node.Client);
        await topic.WriteAsync(node.Client);
        // This round lets each program compile its code.
        foreach (Writer writer in writers)
            await writer.WriteAsync(warmup, 0);
        for (int round = 1; round <= options.Rounds; round++)
        {
            // The first two swap places, because work that the last one has left may slow down its successor.
            foreach (Writer writer in round % 2 == 1 ? writers : [writers[1], writers[0], .. writers[2..]])
                writer.Runs.Add(await writer.WriteAsync(topic, round));
            Console.WriteLine(
                $"{topic.Name} {round}: {Latest(static run => run.RowsPerSecond)} rows/s, {Latest(static run => run.SecondsPerMillion)} s of CPU time per million"
            );
        }

        string Latest(Func<Ingest, double> figure) => string.Join(" / ", writers.Select(writer => Ingest.Figure(figure(writer.Runs[^1]))));
    }

    private void Compare(string what, Writer sink, Writer peer)
    {
        Row($"{what}, beside {peer.Name}: rows/s", sink.Runs, peer.Runs, static run => run.RowsPerSecond);
        Row("… CPU time per million rows (s)", sink.Runs, peer.Runs, static run => run.SecondsPerMillion);
    }

    // The speed of a virtual machine drifts, so only runs of the same round are divided.
    private void Row(string what, List<Ingest> sink, List<Ingest> peer, Func<Ingest, double> figure)
    {
        string ratio = MedianOf(sink.Zip(peer, (own, other) => figure(own) / figure(other)));
        string row = $"| {what} | {MedianOf(sink.Select(figure))} | {MedianOf(peer.Select(figure))} | {ratio} |";
        rows.AppendLine(row);
        Console.WriteLine(row);
    }

    private static string MedianOf(IEnumerable<double> figures) => Ingest.Figure(Spread.Of([.. figures])?.Median ?? double.NaN);

    private static Dictionary<string, string> ParquetSink(StoreServer minio, string folder) =>
        new()
        {
            ["connector.class"] = "io.confluent.connect.s3.S3SinkConnector",
            ["store.url"] = minio.Endpoint,
            ["s3.bucket.name"] = "moldau",
            ["s3.region"] = "us-east-1",
            ["aws.access.key.id"] = StoreServer.AccessKey,
            ["aws.secret.access.key"] = StoreServer.SecretKey,
            ["topics.dir"] = folder,
            ["format.class"] = "ParquetFormat",
            ["parquet.codec"] = "zstd",
            ["partitioner.class"] = "DailyPartitioner",
            ["timestamp.extractor"] = "Record",
            ["flush.size"] = "1000000",
            ["rotate.schedule.interval.ms"] = "1000",
        };

    private static Dictionary<string, string> JdbcSink(PostgresServer postgres) =>
        new()
        {
            ["connector.class"] = "io.confluent.connect.jdbc.JdbcSinkConnector",
            ["connection.url"] = $"jdbc:postgresql://127.0.0.1:{postgres.Port}/postgres?sslmode=disable",
            ["connection.user"] = "postgres",
            ["table.name.format"] = "orders",
            ["insert.mode"] = "upsert",
            ["pk.mode"] = "record_key",
            ["pk.fields"] = "key",
        };

    /// <param name="WriteAsync">Writes a topic, in the round with a number.</param>
    private sealed record Writer(string Name, Func<OrderTopic, int, Task<Ingest>> WriteAsync)
    {
        public List<Ingest> Runs { get; } = [];
    }
}
