using System.Text.RegularExpressions;

namespace Moldau.Simulation.Tests.Corruption;

/// <summary>Specifies which records a node may lose with a file.</summary>
internal enum Stake
{
    /// <summary>None: the file describes records that are elsewhere.</summary>
    Nothing,

    /// <summary>The batches in the damaged bytes.</summary>
    Batches,

    /// <summary>The metadata below the offset in the name of the file.</summary>
    Snapshot,

    /// <summary>The records of all logs of the directory that are not flushed in place.</summary>
    Tails,

    /// <summary>The votes in the metadata quorum.</summary>
    Votes,

    /// <summary>What a node has in two files of a folder, so that each shows damage to the other.</summary>
    Pair,
}

/// <summary>Represents a kind of file that a node keeps.</summary>
/// <param name="Name">The name in traces.</param>
/// <param name="Pattern">Matches the end of the paths.</param>
/// <param name="Stake">What damage may cost.</param>
/// <param name="Weight">How often the kind is chosen, relative to the others.</param>
internal sealed record FileKind(string Name, string Pattern, Stake Stake = Stake.Nothing, int Weight = 1)
{
    /// <summary>The pair of the table of leader epochs and the epoch fields of batches, none of which has a checksum.</summary>
    public const string Epochs = "epochs";

    /// <summary>The pair of the checkpoint of the log start offsets and any manifest of its node.</summary>
    public const string LogStarts = "log starts";

    private const string Metadata = "/__cluster_metadata-0/",
        Offset = @"/\d{20}";

    private readonly Regex paths = new($"({Pattern})$", RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture);

    /// <summary>Gets the names that this kind shares with the other kind of each <see cref="Stake.Pair"/>.</summary>
    public string[] Pairs { get; private init; } = [];

    /// <summary>Gets all kinds. A file is of the first one that matches.</summary>
    public static IReadOnlyList<FileKind> All { get; } =
    [
        new("metadata log", Metadata + @"\d{20}\.log", Stake.Batches, 3),
        new("metadata snapshot", Metadata + @"\d{20}-\d{10}\.checkpoint", Stake.Snapshot, 2),
        new("metadata salvage", Metadata + @"moldau\.salvage_[^/]*", Stake.Batches),
        new("quorum state", Metadata + "quorum-state", Stake.Votes),
        new("promises", @"/moldau\.promises", Stake.Votes),
        new("bootstrap records", @"/bootstrap\.checkpoint"),
        new("segment", Offset + @"\.log(\.swap)?", Stake.Batches, 16),
        new("offset index", Offset + @"\.index(\.swap)?", Weight: 2),
        new("time index", Offset + @"\.timeindex(\.swap)?"),
        new("transaction index", Offset + @"\.txnindex(\.swap)?", Stake.Pair, 2) { Pairs = ["aborted"] },
        new("producer snapshot", Offset + @"\.snapshot"),
        new("leader epochs", "/leader-epoch-checkpoint", Stake.Pair, 2) { Pairs = [Epochs] },
        new("topic id", @"/partition\.metadata", Stake.Pair) { Pairs = ["topic"] },
        new("manifest", @"/moldau\.manifest\.[^/.]*", Stake.Pair, 3) { Pairs = ["aborted", "topic", LogStarts] },
        new("recovery points", "/recovery-point-offset-checkpoint"),
        new("high watermarks", "/replication-offset-checkpoint"),
        new("log starts", "/log-start-offset-checkpoint", Stake.Pair) { Pairs = [LogStarts] },
        new("cleaner offsets", "/cleaner-offset-checkpoint"),
        new("meta.properties", @"/meta\.properties", Stake.Pair) { Pairs = ["identity"] },
        new("meta.properties copy", @"/moldau\.meta", Stake.Pair) { Pairs = ["identity"] },
        new("broker epoch", @"/moldau\.broker-epoch"),
        new("clean shutdown", @"/\.kafka_cleanshutdown"),
        new("journal", @"/moldau\.journal-\d+", Stake.Tails, 3),
        new("journal mark", @"\.moldau-journal\.cleaned|/moldau\.(replay-required|proven-ends|behind-hole[.\d]*)", Stake.Tails),
        new("damage list", @"/moldau\.damage", Stake.Pair, 3) { Pairs = ["damage"] },
        new("damage list copy", @"/moldau\.damage-copy", Stake.Pair) { Pairs = ["damage"] },
        new("scrub progress or activity", @"/moldau(\.scrub|-activity)"),
        new("tier cache", @"\.cold\.tmp", Weight: 2),
        new("quarantine", @"/moldau\.quarantine\.[^/]*"),
        new(
            "marker",
            @"/\.lock|/move-complete|/moldau\.(failed-flush|lost-(journal|metadata)|unused|promised|(returned|uncompared|held)\.[^/]*)"
        ),
        new("leftover", @"\.(deleted|cleaned|tmp|part)"),
    ];

    /// <summary>Returns the kind of a file. A node must not keep a file that is never damaged.</summary>
    public static FileKind Of(string path) =>
        All.FirstOrDefault(kind => kind.paths.IsMatch(path))
        ?? throw new BrokenPromiseException($"{path} is of a kind that is never damaged: add it to {nameof(FileKind)}");
}
