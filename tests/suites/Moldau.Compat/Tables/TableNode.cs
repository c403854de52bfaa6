using Moldau.Client.Schemas;
using Moldau.Processes;

namespace Moldau.Compat.Tables;

/// <summary>Represents a node that writes tables and serves a schema registry. Its log is the output of a test.</summary>
internal sealed class TableNode : TemporaryNode
{
    private readonly NodeSetup _setup;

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
        _setup = new NodeSetup(NodeFolder, FreePorts.NextPair()) { Settings = settings };
        User = new TableUser(_setup.Bootstrap);
        Registry = new SchemaRegistryClient($"http://127.0.0.1:{registry}");
    }

    /// <summary>Gets the place of tables, unless the node was given another.</summary>
    public string Folder => PathOf("lake");

    public TableUser User { get; }

    public SchemaRegistryClient Registry { get; }

    public static async Task<TableNode> StartAsync(string? place = null, params (string Key, string Value)[] settings)
    {
        var started = new TableNode(place, settings);
        await started.LaunchAsync(started._setup);
        return started;
    }

    public override async ValueTask DisposeAsync()
    {
        TestContext.Current.TestOutputHelper?.WriteLine(Node.Log);
        Registry.Dispose();
        await User.DisposeAsync();
        await base.DisposeAsync();
    }
}
