using System.Text.RegularExpressions;
using Moldau.Simulation.Disk;

namespace Moldau.Simulation.Tests.Rewinds;

/// <summary>Represents a way in which a part of a node's disk goes back to an earlier time.</summary>
/// <param name="Name">The name in traces.</param>
/// <param name="Pattern">Matches the path of a file that has changed or gone since. Its first group begins the paths that are put back.</param>
/// <param name="Weight">How often the kind is chosen, relative to the others.</param>
internal sealed record Rewind(string Name, string Pattern, int Weight = 1)
{
    private const string Log = @"/\w+/(?!__cluster_metadata)[^/.]+",
        Metadata = @"/\w+/__cluster_metadata-0";

    private readonly Regex paths = new($"^{Pattern}$", RegexOptions.CultureInvariant);

    /// <summary>Gets the kind that puts back one log directory.</summary>
    public static Rewind Directory { get; } = new("log directory", @"(/\w+/).*", 2);

    /// <summary>Gets the kind that puts back all log directories.</summary>
    public static Rewind Everything { get; } = new("all log directories", "(/).*", 2);

    /// <summary>Gets the kind that puts back the folder of the metadata log.</summary>
    public static Rewind MetadataFolder { get; } = new("metadata folder", $"({Metadata}/).*", 3);

    /// <summary>Gets the kind that puts back the folder of a partition.</summary>
    public static Rewind PartitionFolder { get; } = new("partition folder", $"({Log}/).*", 4);

    /// <summary>Gets all kinds.</summary>
    public static IReadOnlyList<Rewind> All { get; } =
    [
        new("segment", $@"({Log}/\d+\.log)", 3),
        new("segment with indexes", $@"({Log}/\d+\.)log", 3),
        new("producer snapshot", $@"({Log}/\d+\.snapshot)"),
        new("other file of a partition", $@"({Log}/(?!\d+\.log)[^/]*)", 3),
        new("checkpoint", @"(/\w+/[^/]*-checkpoint)", 3),
        new("journal", @"(/\w+/moldau\.journal-).*"),
        new("other file of a directory", @"(/\w+/[^/]*)", 2),
        new("file of the metadata log", $"({Metadata}/[^/]*)", 2),
        PartitionFolder,
        MetadataFolder,
        Directory,
        Everything,
    ];

    /// <summary>Puts back a random part of this kind, and returns where. Returns null if no such part has changed.</summary>
    public string? Apply(SimulatedDisk disk, DiskCopy copy, SeededRandom random)
    {
        string[] changed =
        [
            .. copy.Paths.Where(path => paths.IsMatch(path) && disk.DirectoryExists(DiskCopy.ParentOf(path)) && copy.Differs(path)),
        ];
        if (changed.Length == 0)
            return null;
        string prefix = paths.Match(random.Pick(changed)).Groups[1].Value;
        IEnumerable<string> parts =
            prefix == "/" ? copy.Paths.Select(static path => path[..path.IndexOf('/', 1)]).Distinct()
            : prefix.EndsWith('/') ? [prefix[..^1]]
            : prefix[^1] is '.' or '-' ? copy.Paths.Where(path => path.StartsWith(prefix, StringComparison.Ordinal))
            : [prefix];
        foreach (string part in parts)
            copy.PutBack(part);
        return prefix;
    }
}
