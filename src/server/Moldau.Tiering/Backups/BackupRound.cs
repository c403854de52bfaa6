using System.Collections.Immutable;
using Moldau.Protocol;

namespace Moldau.Tiering.Backups;

/// <summary>Represents what a node writes last in a round: the descriptions that have changed. They take effect with it.</summary>
/// <param name="Header">The writer and the time.</param>
/// <param name="Logs">The descriptions.</param>
public sealed record BackupRound(RoundHeader Header, ImmutableArray<SavedLog> Logs);

/// <summary>Identifies a round.</summary>
/// <param name="NodeId">The node.</param>
/// <param name="Run">The run of the node.</param>
/// <param name="TimeMs">When the node read its metadata and the high watermarks. Rises within a run.</param>
public sealed record RoundHeader(int NodeId, Uuid Run, long TimeMs)
{
    /// <summary>Stands for the node in the rounds that a take-over writes.</summary>
    public const int NoNode = -1;

    // The upper half of the run of a take-back: "TakeBack" in ASCII. Earlier releases read it as a random id.
    private const long TakeBackMark = 0x5461_6B65_4261_636B;

    /// <summary>Gets what a restore has to know of the node; null if its release does not tell.</summary>
    public WriterTraits? Traits { get; init; }

    /// <summary>Gets the offset of the metadata that the store had for this round; 0 if its writer does not tell.</summary>
    public long MetadataOffset { get; init; }

    /// <summary>Gets when a broker last took a restore point, or found the newest one unchanged; 0 if the writer does not know.</summary>
    public long PointsUpToMs { get; init; }

    /// <summary>Gets the key of the round's object.</summary>
    public string Key => field ??= BackupKeys.Round(this);

    /// <summary>Gets whether a take-back has written the round, which then describes only deleted topics.</summary>
    public bool IsOfTakeBack => NodeId == NoNode && Run.MostSignificant == TakeBackMark;

    /// <summary>Returns the header of the round in which a take-back keeps the deleted topics. The random id makes it unique.</summary>
    public static RoundHeader OfTakeBack(Uuid random, long timeMs) => new(NoNode, new Uuid(TakeBackMark, random.LeastSignificant), timeMs);

    /// <summary>Returns whether both name the same round.</summary>
    public bool Equals(RoundHeader? other) => other is not null && Run == other.Run && TimeMs == other.TimeMs;

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Run, TimeMs);
}

/// <summary>Describes the node that has written a round.</summary>
/// <param name="IntervalMs">The time between its rounds.</param>
/// <param name="Protections">How it protects its data.</param>
/// <param name="IsStopping">Whether the round is its last one, at a graceful shutdown.</param>
public readonly record struct WriterTraits(int IntervalMs, Protections Protections, bool IsStopping);

/// <summary>Specifies the security features of a broker that are in its file, and so not in the backup.</summary>
[Flags]
public enum Protections
{
    /// <summary>Everybody who reaches the broker may do everything.</summary>
    None = 0,

    /// <summary>A listener uses TLS.</summary>
    Tls = 1,

    /// <summary>A listener uses SASL.</summary>
    Sasl = 2,

    /// <summary>The broker checks ACLs.</summary>
    Authorizer = 4,
}
