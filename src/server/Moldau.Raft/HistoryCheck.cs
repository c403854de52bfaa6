namespace Moldau.Raft;

/// <summary>
/// Adds checksums to fetches, so that two histories of one epoch do not match (docs/design/damage.md#two-histories). The core does not know
/// the records, so the shell passes all requests through this, between its calls of the core.
/// </summary>
/// <param name="core">The replica.</param>
/// <param name="checksumBefore">Returns the checksum of the batch before an offset of its log; null if that cannot be read.</param>
public sealed class HistoryCheck(RaftCore core, Func<long, uint?> checksumBefore)
{
    /// <summary>Completes a request that is about to be sent. Once the leader has accepted the log, nothing is read.</summary>
    public RaftRequest Outgoing(RaftRequest request) =>
        request is RaftFetchRequest fetch && !core.MatchesLeader
            ? fetch with
            {
                LastChecksum = checksumBefore(fetch.FetchOffset),
            }
            : request;

    /// <summary>Completes a request that has arrived.</summary>
    public RaftRequest Incoming(RaftRequest request) => request is RaftFetchRequest fetch ? Incoming(fetch) : request;

    /// <inheritdoc cref="Incoming(RaftRequest)"/>
    public RaftFetchRequest Incoming(RaftFetchRequest fetch) =>
        fetch.LastChecksum is { } last
            ? fetch with
            {
                IsOtherHistory = checksumBefore(fetch.FetchOffset) is { } own && own != last,
            }
            : fetch;
}
