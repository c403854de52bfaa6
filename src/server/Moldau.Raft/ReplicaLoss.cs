namespace Moldau.Raft;

/// <summary>Describes what a replica has lost to damaged files. The default value is no loss.</summary>
/// <param name="LogEnd">How far the log reached, or an upper bound; null if the replica has every record that it has acknowledged.</param>
/// <param name="Votes">Whether the election state is lost, so that the replica may have voted in any epoch.</param>
public readonly record struct ReplicaLoss(OffsetAndEpoch? LogEnd, bool Votes)
{
    /// <summary>The offset of <see cref="LogEnd"/> if only its epoch has a bound.</summary>
    public const long UnknownOffset = long.MaxValue;

    /// <summary>By how many epochs an operator's recovery raises a log, which takes it beyond those that any other has reached.</summary>
    public const int RecoveryEpochJump = 1 << 20;

    /// <summary>Gets whether the record of how far the log reached is lost, so that nothing would show the loss of its end.</summary>
    public bool MayBeShort { get; init; }

    /// <summary>Gets whether the replica is known to have every record that it has acknowledged.</summary>
    public bool HasAllRecords => LogEnd is null && !MayBeShort;
}
