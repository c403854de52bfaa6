using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Moldau.Client;
using Moldau.Client.Schemas;
using Moldau.Load.Compare.Brokers;
using Moldau.Processes;
using Moldau.Schemas;
using Moldau.Tables;

namespace Moldau.Load.Tables;

/// <summary>Measures how a worker and Spark's structured streaming turn the same topics into tables in a folder, one after the other.</summary>
internal sealed class TablesBench(TablesOptions options, MoldauProgram program, NodeSetup node, KafkaClient client)
{
    private static readonly TimeSpan LongestWait = TimeSpan.FromMinutes(30);

    private readonly StringBuilder rows = new();

    private string Lake => Path.Join(node.Folder, "lake");

    public static async Task RunAsync(TablesOptions options)
    {
        var program = new MoldauProgram(options.Executable ?? await PublishedNode.MakeAsync());
        string registry = $"http://127.0.0.1:{FreePorts.NextPair()}";
        var setup = new NodeSetup(Directory.CreateTempSubdirectory("moldau-load-").FullName, FreePorts.NextPair())
        {
            Settings = new Dictionary<string, string>
            {
                ["moldau.registry.listener"] = registry,
                ["group.initial.rebalance.delay.ms"] = "0",
            },
        };
        try
        {
            await using NodeProcess node = await NodeProcess.StartedAsync(program, setup, CancellationToken.None);
            await using KafkaClient client = KafkaClient.Create(setup.Bootstrap);
            using var schemas = new SchemaRegistryClient(registry);
            var bench = new TablesBench(options, program, setup, client);
            await bench.MeasureAsync(await schemas.RegisterAsync("orders", ParsedSchema.Parse(SchemaType.Avro, OrderTopic.AvroSchema)));
            if (options.Results is { } page)
                ResultsFile.Write(Path.Combine(RepositoryFolder.Root, page), "tables", bench.Report());
        }
        finally
        {
            Directory.Delete(setup.Folder, recursive: true);
        }
    }

    private string Report() =>
        $"""
            ## Tables

            {Machine.Describe()}; commit {Machine.Commit(RepositoryFolder.Root)}.
            `dotnet run -c Release --project bench/Load -- tables`: {options.Records
                / 1_000_000} million orders from one node into a folder; one run.

            | | worker | Spark 4.1 | ratio |
            |---|---:|---:|---:|
            {rows}
            """;

    private async Task MeasureAsync(int schemaId)
    {
        // The first two let both programs compile their code.
        OrderTopic[] topics =
        [
            new("avro_warmup", schemaId, options.Records / 8),
            new("json_warmup", null, options.Records / 8),
            new("avro", schemaId, options.Records),
            new("json", null, options.Records),
        ];
        foreach (OrderTopic topic in topics)
            await topic.WriteAsync(client);
        Ingest[] ours = await RunWorkerAsync(topics);
        if (options.HasSpark && LakePeer.SparkAbsence is { } absence)
            Console.WriteLine(absence);
        Ingest[]? spark = options.HasSpark && LakePeer.SparkAbsence is null ? await RunSparkAsync(topics) : null;
        Compare("Avro", ours[2], spark?[2]);
        Compare("JSON", ours[3], spark?[3]);
        Row("Peak resident memory (MB)", ours[3].PeakBytes / 1e6, spark?[3].PeakBytes / 1e6);
        await MeasureWideAsync(schemaId);
        await MeasureUpsertsAsync(schemaId);
    }

    private async Task MeasureUpsertsAsync(int schemaId)
    {
        var topic = new OrderTopic("upserts", schemaId, 2 * options.Keys) { Keys = options.Keys };
        await topic.WriteAsync(client);
        Ingest upserts = (await RunWorkerAsync([topic]))[0];
        Row($"Upserts: {options.Keys:N0} keys, then as many random updates: records/s", upserts.RowsPerSecond, null);
        Row("… peak resident memory when all keys have a row (MB)", upserts.HalfwayPeakBytes / 1e6, null);
        Row("… peak resident memory (MB)", upserts.PeakBytes / 1e6, null);
    }

    private async Task MeasureWideAsync(int schemaId)
    {
        var wide = new OrderTopic("wide", schemaId, options.Records / 2, options.Width, options.Width);
        var warmup = new OrderTopic("wide_warmup", schemaId, options.Records / 100);
        await warmup.WriteAsync(client);
        await wide.WriteAsync(client);
        Ingest spread = (await RunWorkerAsync([warmup, wide]))[1];
        Row(
            $"Half as many, in {options.Width:N0} partitions and at random over {options.Width:N0} days: rows/s",
            spread.RowsPerSecond,
            null
        );
        Row("… peak resident memory when half are committed (MB)", spread.HalfwayPeakBytes / 1e6, null);
        Row("… peak resident memory (MB)", spread.PeakBytes / 1e6, null);
        Row("… data files", DataFiles("moldau", wide).Length, null);
    }

    private void Compare(string format, Ingest ours, Ingest? spark)
    {
        Row($"{format}: rows/s", ours.RowsPerSecond, spark?.RowsPerSecond);
        Row("… CPU time per million rows (s)", ours.SecondsPerMillion, spark?.SecondsPerMillion);
        Row("… data files (MB)", ours.FileBytes / 1e6, spark?.FileBytes / 1e6);
    }

    private void Row(string what, double ours, double? spark)
    {
        string row = $"| {what} | {Figure(ours)} | {Figure(spark)} | {Figure(ours / spark)} |";
        rows.AppendLine(row);
        Console.WriteLine(row);

        static string Figure(double? number) =>
            number?.ToString(
                number < 10 ? "0.00"
                    : number < 100 ? "0.0"
                    : "N0",
                CultureInfo.InvariantCulture
            ) ?? "–";
    }

    private async Task<Ingest[]> RunWorkerAsync(OrderTopic[] topics)
    {
        string[] arguments = ["table", "worker", "--tables", Lake, "--log-level", "warning", "--bootstrap", node.Bootstrap];
        using Process worker = Process.Start(new ProcessStartInfo(program.Executable, arguments) { RedirectStandardOutput = true })!;
        try
        {
            List<Ingest> results = [];
            foreach (OrderTopic topic in topics)
                results.Add(await IngestAsync(worker, topic));
            return [.. results];
        }
        finally
        {
            UnixSignal.Terminate(worker);
            await worker.WaitForExitAsync();
        }
    }

    /// <summary>Measures from the creation of a table to the time of its last commit.</summary>
    private async Task<Ingest> IngestAsync(Process worker, OrderTopic topic)
    {
        var admin = new TableAdmin(client);
        var wanted = new TableDefinition(topic.Name, topic.Name, Path.Join(Lake, "moldau", topic.Name))
        {
            Mode = topic.Keys is null ? TableMode.Append : TableMode.Latest,
            CommitInterval = TimeSpan.FromSeconds(1),
        };
        TableDefinition definition = (await admin.ProposeAsync(wanted)).Definition;
        (DateTimeOffset began, TimeSpan used) = (DateTimeOffset.UtcNow, Machine.ProcessorTime(worker.Id));
        TableStatus status = (await admin.CreateAsync(definition)).Status;
        long halfway = 0;
        while (status.Rows < topic.Records)
        {
            if (worker.HasExited || status.Problem is not null || status.ErrorRows > 0 || DateTimeOffset.UtcNow - began > LongestWait)
                throw new InvalidOperationException($"the table {topic.Name} does not get its rows: {status}");
            await Task.Delay(TimeSpan.FromMilliseconds(500));
            status = (await admin.DescribeAsync(topic.Name)).Status;
            halfway = halfway == 0 && status.Rows >= topic.Records / 2 ? ProcessTree.PeakBytes(worker.Id) : halfway;
        }

        used = Machine.ProcessorTime(worker.Id) - used;
        await admin.DeleteAsync(topic.Name);
        double seconds = (status.LastCommit!.Value - began).TotalSeconds;
        return new Ingest(topic.Records, seconds, used.TotalSeconds, ProcessTree.PeakBytes(worker.Id), FileBytes("moldau", topic), halfway);
    }

    private async Task<Ingest[]> RunSparkAsync(OrderTopic[] topics)
    {
        const string Catalog = "spark.sql.catalog.lake";
        string[] settings =
        [
            $"{Catalog}=org.apache.iceberg.spark.SparkCatalog",
            $"{Catalog}.type=hadoop",
            $"{Catalog}.warehouse={Lake}",
            $"spark.sql.warehouse.dir={Path.Join(node.Folder, "warehouse")}",
        ];
        string[] arguments =
        [
            .. settings.SelectMany(static setting => new[] { "--conf", setting }),
            Path.Join(RepositoryFolder.Root, "bench", "Load", "Tables", "spark_ingest.py"),
            node.Bootstrap,
            OrderTopic.AvroSchema,
            Path.Join(node.Folder, "checkpoints"),
            .. topics.Select(static topic => topic.Name),
        ];
        Finished spark = (await ChildProcess.RunAsync(LakePeer.DescribeSpark("spark-submit", arguments), timeout: LongestWait)).Succeeded();
        return
        [
            .. spark.Lines.Where(static line => line.StartsWith('{')).Zip(topics, (line, topic) => Read(JsonElement.Parse(line), topic)),
        ];

        Ingest Read(JsonElement line, OrderTopic topic) =>
            new(
                topic.Records,
                line.GetProperty("seconds").GetDouble(),
                line.GetProperty("processorSeconds").GetDouble(),
                line.GetProperty("peakBytes").GetInt64(),
                FileBytes("spark", topic)
            );
    }

    private long FileBytes(string writer, OrderTopic topic) => DataFiles(writer, topic).Sum(static file => file.Length);

    private FileInfo[] DataFiles(string writer, OrderTopic topic) =>
        new DirectoryInfo(Path.Join(Lake, writer, topic.Name)).GetFiles("*.parquet", SearchOption.AllDirectories);

    private sealed record Ingest(
        int Rows,
        double Seconds,
        double ProcessorSeconds,
        long PeakBytes,
        long FileBytes,
        long HalfwayPeakBytes = 0
    )
    {
        public double RowsPerSecond => Rows / Seconds;

        public double SecondsPerMillion => ProcessorSeconds * 1e6 / Rows;
    }
}
