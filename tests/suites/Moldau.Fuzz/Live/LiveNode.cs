using System.Collections.Concurrent;
using System.Globalization;
using Moldau.Processes;

namespace Moldau.Fuzz.Live;

/// <summary>A node in a separate process, with its controller on another port. Collects errors in its output.</summary>
internal sealed class LiveNode : IAsyncDisposable
{
    private const int ComplaintsMax = 100;
    private readonly string folder;
    private readonly ConcurrentQueue<string> complaints = new();

    // Either a temporary folder, which is deleted with the node, or a folder of the caller.
    private LiveNode(string? owned, string? given, string? executable)
    {
        OwnedFolder = owned;
        folder = owned ?? given!;
        var setup = new NodeSetup(folder, FreePorts.NextPair())
        {
            ByPropertiesFile = true,
            Settings = new Dictionary<string, string> { ["group.initial.rebalance.delay.ms"] = "0" },
        };
        Process = new NodeProcess(new MoldauProgram(executable ?? MoldauProgram.BuiltExecutable()), setup);
        Process.Said += Hear;
    }

    public NodeProcess Process { get; }

    private string? OwnedFolder { get; }

    public string Bootstrap => Process.Setup.Bootstrap;

    /// <summary>Gets errors, the reason for the end of the node, and unhandled exceptions.</summary>
    public IReadOnlyCollection<string> Complaints => complaints;

    /// <summary>Gets the resident memory of the node in bytes.</summary>
    public long ResidentBytes
    {
        get
        {
            string line = File.ReadLines($"/proc/{Process.ProcessId}/status")
                .First(line => line.StartsWith("VmRSS:", StringComparison.Ordinal));
            return long.Parse(line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1], CultureInfo.InvariantCulture) * 1024;
        }
    }

    /// <summary>Gets the number of open files and sockets of the node.</summary>
    public int OpenFiles => Directory.GetFiles($"/proc/{Process.ProcessId}/fd").Length;

    /// <summary>Starts a node, in a temporary folder unless one is given.</summary>
    public static async Task<LiveNode> StartAsync(CancellationToken cancellation, string? inFolder = null, string? executable = null)
    {
        var node = new LiveNode(inFolder == null ? Directory.CreateTempSubdirectory("moldau-live-").FullName : null, inFolder, executable);
        await node.Process.Program.PrepareAsync(node.Process.Setup, cancellation);
        node.Process.Start();
        await node.Process.ServingAsync(cancellation);
        return node;
    }

    public async ValueTask DisposeAsync()
    {
        await Process.DisposeAsync();
        if (OwnedFolder != null)
            Directory.Delete(OwnedFolder, recursive: true);
    }

    private void Hear(string line)
    {
        bool complains =
            line.Contains("Z error ", StringComparison.Ordinal)
            || line.Contains("Z fatal ", StringComparison.Ordinal)
            || line.StartsWith("Unhandled exception", StringComparison.Ordinal)
            || line.Contains("Exception:", StringComparison.Ordinal);
        if (complains && complaints.Count < ComplaintsMax)
            complaints.Enqueue(line);
    }
}
