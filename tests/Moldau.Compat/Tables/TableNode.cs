using Moldau.Client.Schemas;
using Moldau.Processes;

namespace Moldau.Compat.Tables;

/// <summary>Represents a node that writes tables and serves a schema registry. Its log is the output of a test.</summary>
internal sealed class TableNode : IAsyncDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly NodeProcess _node;

    private TableNode(string? place, (string Key, string Value)[] more)
    {
        int registry = FreePorts.NextPair();
        Dictionary<string, string> settings = new(more.ToDictionary())
        {
            ["moldau.tables.places"] = place ?? Folder,
            ["moldau.registry.listener"] = $"{registry}",
            ["group.initial.rebalance.delay.ms"] = "0",
            ["offsets.topic.num.partitions"] = "1",
            ["transaction.state.log.num.partitions"] = "1",
        };
        var setup = new NodeSetup(_folder.File("node"), FreePorts.NextPair()) { Settings = settings };
        _node = new NodeProcess(new MoldauProgram(MoldauProgram.BuiltExecutable()), setup);
        User = new TableUser(setup.Bootstrap);
        Registry = new SchemaRegistryClient($"http://127.0.0.1:{registry}");
    }

    /// <summary>Gets the place of tables, unless the node was given another.</summary>
    public string Folder => _folder.File("lake");

    public TableUser User { get; }

    public SchemaRegistryClient Registry { get; }

    public static async Task<TableNode> StartAsync(string? place = null, params (string Key, string Value)[] settings)
    {
        var started = new TableNode(place, settings);
        started._node.Start();
        await started._node.ServingAsync(TestContext.Current.CancellationToken);
        return started;
    }

    public async ValueTask DisposeAsync()
    {
        TestContext.Current.TestOutputHelper?.WriteLine(_node.Log);
        Registry.Dispose();
        await User.DisposeAsync();
        await _node.DisposeAsync();
        _folder.Dispose();
    }
}
