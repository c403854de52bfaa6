namespace Moldau.Processes;

/// <summary>
/// Represents a node process with a temporary folder, both of which end with this object. Fixtures derive from it, and add their settings.
/// </summary>
public class TemporaryNode : IAsyncDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("moldau-node-").FullName;
    private NodeProcess? _node;

    public NodeProcess Node => _node ?? throw new InvalidOperationException("the node was not started");

    /// <summary>Gets the folder for <see cref="NodeSetup.Folder"/>.</summary>
    protected string NodeFolder => PathOf("node");

    /// <summary>Gets whether the node must shut down gracefully in the end. Otherwise it is killed.</summary>
    protected virtual bool StopsGracefully => false;

    /// <summary>Returns a path in the temporary folder.</summary>
    public string PathOf(string name) => Path.Combine(_folder, name);

    /// <summary>Starts the node on a free port, and waits until it acknowledges a record.</summary>
    /// <param name="settings">The keys that differ from their defaults.</param>
    /// <param name="program">The server; null for the built <c>moldau</c>.</param>
    public Task LaunchAsync(IReadOnlyDictionary<string, string> settings, NodeProgram? program = null) =>
        LaunchAsync(new NodeSetup(NodeFolder, FreePorts.NextPair()) { Settings = settings }, program);

    public virtual async ValueTask DisposeAsync()
    {
        if (_node is not null)
        {
            if (StopsGracefully && _node.IsRunning)
                await _node.StopAsync();
            await _node.DisposeAsync();
        }

        Directory.Delete(_folder, recursive: true);
    }

    /// <summary>Starts the node with a setup of its own, and waits until it acknowledges a record.</summary>
    protected async Task LaunchAsync(NodeSetup setup, NodeProgram? program = null)
    {
        _node = new NodeProcess(program ?? new MoldauProgram(MoldauProgram.BuiltExecutable()), setup);
        await _node.Program.PrepareAsync(setup, CancellationToken.None);
        _node.Start();
        await _node.ServingAsync(CancellationToken.None);
    }
}
