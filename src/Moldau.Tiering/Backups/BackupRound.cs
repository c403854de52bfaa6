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
    /// <summary>Gets the key of the round's object.</summary>
    public string Key => field ??= BackupKeys.Round(this);

    /// <summary>Returns whether both name the same round.</summary>
    public bool Equals(RoundHeader? other) => other is not null && Run == other.Run && TimeMs == other.TimeMs;

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Run, TimeMs);
}
