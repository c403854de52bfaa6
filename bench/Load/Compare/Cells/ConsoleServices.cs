using System.Text;
using System.Text.Json.Nodes;
using Moldau.Client.Admin;
using Moldau.Client.Producing;
using Moldau.Load.Compare.Brokers;
using Moldau.Processes;
using Moldau.Tables;

namespace Moldau.Load.Compare.Cells;

/// <summary>Gives the console of a node tables, mirrors, connectors and open transactions to show.</summary>
/// <param name="broker">The node, which allows tables in <paramref name="folder"/>.</param>
/// <param name="source">The source of its mirrors.</param>
/// <param name="folder">Holds the files of tables.</param>
/// <param name="connect">The client of the Connect worker, whose port is still free.</param>
internal sealed class ConsoleServices(BrokerUnderTest broker, BrokerUnderTest source, string folder, HttpClient connect) : IAsyncDisposable
{
    /// <summary>The usual number of each, and of the topics of a mirror.</summary>
    public const int Usual = 5;

    private const int UsualColumns = 20;

    private readonly string executable = ((MoldauProgram)broker.Contender.Program).Executable;
    private readonly List<Producer> producers = [];
    private ConnectProcess? worker;

    /// <summary>Starts the Connect worker.</summary>
    public async Task StartAsync()
    {
        NodeProgram program = ConnectProcess.Of(executable);
        worker = await ConnectProcess.StartAsync(program, broker.Bootstrap, connect.BaseAddress!.Port, CancellationToken.None);
    }

    /// <summary>Adds a multiple of <see cref="Usual"/> of each. The first of each has the name. Tables and the mirror grow by the factor too.</summary>
    public async Task AddAsync(string name, int factor)
    {
        string[] names = [name, .. Enumerable.Range(1, Usual * factor - 1).Select(i => $"{name}-{i}")];
        string rows = $"rows-{name}";
        (await broker.Client.Admin.Topics.CreateAsync([new NewTopic(rows, 1, 1)]))[0].ThrowIfFailed();
        await AddTablesAsync(names, rows, UsualColumns * factor);
        await AddMirrorAsync(name, names);
        foreach (string each in names)
            await AddConnectorAsync(each, rows);
        foreach (string each in names)
            await OpenTransactionAsync(each);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (worker is not null)
            await worker.DisposeAsync();
        foreach (Producer producer in producers)
            await producer.DisposeAsync();
    }

    private async Task AddTablesAsync(string[] names, string topic, int columns)
    {
        string row = $"{{{string.Join(',', Enumerable.Range(0, columns).Select(static i => $"\"column{i}\":1"))}}}";
        await using (var producer = new Producer(broker.Client))
            await producer.ProduceAsync(new ProducerRecord(topic, Encoding.UTF8.GetBytes(row)));
        var admin = new TableAdmin(broker.Client);
        var wanted = new TableDefinition(names[0], topic, Path.Combine(folder, names[0])) { CommitInterval = TimeSpan.FromSeconds(1) };
        TableDefinition first = (await admin.ProposeAsync(wanted)).Definition;
        foreach (string name in names)
            await admin.CreateAsync(first with { Name = name, Destination = Path.Combine(folder, name) });
    }

    private async Task AddMirrorAsync(string name, string[] names)
    {
        foreach (
            TopicCreation made in await source.Client.Admin.Topics.CreateAsync([
                .. names.Select(static each => new NewTopic($"copy-{each}", 1, 1)),
            ])
        )
            made.ThrowIfFailed();
        string[] create =
        [
            "mirror",
            "create",
            name,
            "--from",
            source.Bootstrap,
            "--topics",
            $"copy-{name}*",
            "--bootstrap",
            broker.Bootstrap,
        ];
        (await ChildProcess.RunAsync(executable, create)).Succeeded();
    }

    private async Task AddConnectorAsync(string name, string topic)
    {
        var config = new JsonObject
        {
            ["connector.class"] = "org.apache.kafka.connect.file.FileStreamSinkConnector",
            ["topics"] = topic,
            ["file"] = Path.Combine(worker!.Folder, $"{name}.txt"),
        };
        using var content = new StringContent(config.ToJsonString(), null, "application/json");
        using HttpResponseMessage answer = await connect.PutAsync($"connectors/{name}/config", content);
        answer.EnsureSuccessStatusCode();
    }

    private async Task OpenTransactionAsync(string id)
    {
        var producer = new Producer(
            broker.Client,
            new ProducerOptions { TransactionalId = id, TransactionTimeout = TimeSpan.FromMinutes(15) }
        );
        producers.Add(producer);
        Transaction open = await producer.BeginTransactionAsync();
        await open.ProduceAsync(new ProducerRecord("many-0", "open"u8.ToArray()));
    }
}
