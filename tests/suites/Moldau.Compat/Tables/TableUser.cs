using System.Text.Json;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Compat.ExactlyOnce;
using Moldau.Processes;
using Moldau.Tables;

namespace Moldau.Compat.Tables;

/// <summary>Writes topics, and creates and watches their tables.</summary>
internal sealed class TableUser : IAsyncDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);
    private readonly KafkaClient _client;
    private readonly Producer _producer;

    public TableUser(string bootstrap)
    {
        Bootstrap = bootstrap;
        _client = KafkaClient.Create(bootstrap);
        _producer = new Producer(_client);
        Admin = new TableAdmin(_client);
    }

    /// <summary>Gets the settings with which a worker logs in to S3.</summary>
    public static (string Key, string Value)[] S3Login { get; } =
    [
        ("moldau.tables.storage.aws.access.key.id", StoreServer.AccessKey),
        ("moldau.tables.storage.aws.secret.access.key", StoreServer.SecretKey),
    ];

    public string Bootstrap { get; }

    public TableAdmin Admin { get; }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>Creates a topic that keeps records of any age.</summary>
    public async Task CreateTopicAsync(string topic, int partitions = 3)
    {
        var kept = new NewTopic(topic, partitions) { Configs = new Dictionary<string, string> { ["retention.ms"] = "-1" } };
        (await _client.Admin.Topics.CreateAsync([kept], cancellation: Token))[0].ThrowIfFailed();
    }

    public async Task AddPartitionsAsync(string topic, int total) =>
        (await _client.Admin.Topics.AddPartitionsAsync(topic, total, cancellation: Token)).ThrowIfFailed();

    public async Task<DeliveryReport[]> ProduceAsync(IEnumerable<ProducerRecord> records)
    {
        List<Task<DeliveryReport>> deliveries = [];
        foreach (ProducerRecord record in records)
            deliveries.Add((await _producer.EnqueueAsync(record, Token)).AsTask());
        return await Task.WhenAll(deliveries);
    }

    /// <summary>Runs <c>moldau table create</c>, with two commits a second.</summary>
    public async Task CreateTableAsync(string topic, string destination, params string[] options) =>
        (await RunAsync(["table", "create", topic, "--to", destination, "--commit-interval", "0.5", .. options])).Succeeded();

    /// <summary>Runs a command of the program against the cluster.</summary>
    public Task<Finished> RunAsync(params string[] arguments) =>
        ChildProcess.RunAsync(MoldauProgram.BuiltExecutable(), [.. arguments, "--bootstrap", Bootstrap], token: Token);

    /// <summary>Starts a command that runs until it is stopped.</summary>
    public RunningProgram Start(params string[] arguments)
    {
        var program = new RunningProgram(ChildProcess.Describe(MoldauProgram.BuiltExecutable(), [.. arguments, "--bootstrap", Bootstrap]));
        program.Start();
        return program;
    }

    /// <summary>Waits until the worker reports a number of rows in a table, and in its table of errors.</summary>
    public Task RowsAsync(string table, long rows, long errors = 0) =>
        UntilAsync($"{table} has {rows} rows and {errors} errors", tables =>
            tables.Where(each => each.Definition.Name == table && (each.Status.Rows, each.Status.ErrorRows) != (rows, errors))
        );

    /// <summary>Waits until no table is behind a goal.</summary>
    public async Task UntilAsync(string goal, Func<IEnumerable<TableDescription>, IEnumerable<TableDescription>> findBehind)
    {
        TableDescription[] behind = await Client.EventuallyAsync(
            async () => findBehind(await Admin.ListAsync(Token)).ToArray(),
            static tables => tables.Length == 0,
            Token,
            Patience,
            pause: TimeSpan.FromMilliseconds(250)
        );
        IEnumerable<string> lines = behind.Select(static each =>
            $"{each.Definition.Name}: {JsonSerializer.Serialize(each.Status with { Columns = [] })}"
        );
        Assert.True(behind.Length == 0, $"expected that {goal}\n{string.Join('\n', lines)}");
    }

    public async ValueTask DisposeAsync()
    {
        await _producer.DisposeAsync();
        await _client.DisposeAsync();
    }
}
