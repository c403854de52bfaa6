using System.Globalization;
using Moldau.Broker;
using Moldau.Hosting.Services.Web;
using Moldau.Operations;
using Moldau.Operations.Formats;

namespace Moldau.Starting;

/// <summary>Represents the options of <c>moldau dev</c>.</summary>
/// <param name="Nodes"><c>--nodes</c>: the number of nodes.</param>
/// <param name="DataDirectory"><c>--data</c>: the directory for the data of all nodes.</param>
/// <param name="Listen"><c>--listen</c>: the address of the first node.</param>
/// <param name="Sets"><c>--set</c>: configuration keys of all nodes.</param>
internal sealed record DevSettings(int Nodes, string? DataDirectory, string Listen, IReadOnlyList<string> Sets)
{
    /// <summary>The number of nodes that a process can have. The keyboard has one digit for each.</summary>
    public const int NodesMax = 9;

    /// <summary>
    /// Gets <c>--metrics</c>: the port of the first node's metrics; the others use the ports after it. Null: no node has metrics.
    /// </summary>
    public int? Metrics { get; init; }

    /// <summary>Gets the port of the web console; null: there is none.</summary>
    public int? WebConsole { get; init; }

    /// <summary>Gets the port of the schema registry; null: there is none.</summary>
    public int? Registry { get; init; }

    /// <summary>Gets the port of a Connect worker; null: there is none.</summary>
    public int? Connect { get; init; }

    /// <summary>Gets <c>--file</c>: the files and folders with resources.</summary>
    public IReadOnlyList<string> Files { get; init; } = [];

    /// <summary>
    /// Gets the directory with a folder for each node. Without <c>--data</c>, clusters of different sizes have different directories.
    /// </summary>
    public string Folder =>
        DataDirectory is not null ? Path.GetFullPath(DataDirectory) : $"{StartSettings.DefaultDataDirectory()}-dev{Nodes}";

    /// <summary>Creates the folders of the nodes and returns their configurations.</summary>
    /// <exception cref="UsageException">An option is invalid, or the directory has the data of another number of nodes.</exception>
    /// <exception cref="Moldau.Configuration.ConfigException">A key is invalid.</exception>
    public IReadOnlyList<NodeConfiguration> Load()
    {
        if (Nodes is < 1 or > NodesMax)
            throw new UsageException($"--nodes {Nodes}: expected 1 to {NodesMax}");
        string cluster = string.Join(',', Addresses());
        // First, so that --set can name another worker.
        string[] worker = WebConsole is not null && Connect is > 0 ? [$"{ConsoleKeys.ConnectUrl.Name}=http://127.0.0.1:{Connect}"] : [];
        NodeConfiguration[] configurations =
        [
            .. Enumerable
                .Range(1, Nodes)
                .Select(node =>
                    new StartSettings(null, FolderOf(node), null, [.. worker, .. Sets])
                    {
                        Cluster = cluster,
                        Node = node,
                        WebConsole = WebConsole?.ToString(CultureInfo.InvariantCulture),
                        Registry = Registry?.ToString(CultureInfo.InvariantCulture),
                        Metrics = Metrics is { } port ? $"{port + node - 1}" : null,
                    }.Load()
                ),
        ];
        // The voters of the metadata quorum are fixed. With other ones, it could lose metadata.
        int found = Directory.Exists(Folder) ? Enumerable.Range(1, NodesMax).Count(node => Directory.Exists(FolderOf(node))) : 0;
        if (found > 0 && found != Nodes)
            throw new UsageException(
                $"{Folder} has the data of {Numbers.Count(found, "node")}: use --nodes {found}, or another directory with --data"
            );
        for (int node = 1; node <= Nodes; node++)
            Directory.CreateDirectory(FolderOf(node));
        return configurations;
    }

    private string FolderOf(int node) => Path.Join(Folder, $"node{node}");

    private IEnumerable<string> Addresses()
    {
        int colon = Listen.LastIndexOf(':');
        return
            colon > 0
            && int.TryParse(Listen.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out int port)
            && port > 0
            && port + Nodes - 1 <= 65535
            ? Enumerable.Range(port, Nodes).Select(each => $"{Listen[..colon]}:{each}")
            : throw new UsageException($"--listen {Listen}: expected HOST:PORT, for example 127.0.0.1:9092");
    }
}
