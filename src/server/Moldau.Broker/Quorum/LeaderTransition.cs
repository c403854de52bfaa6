namespace Moldau.Broker.Quorum;

/// <summary>Represents a change of the quorum's leader or epoch, at its place among the commits.</summary>
/// <param name="LeaderId">The leader's node id; -1 if there is none.</param>
/// <param name="Epoch">The epoch.</param>
/// <param name="Offset">
/// Listeners see the committed records below this offset before the change, and all others after it. This is the high watermark at the time
/// of the change. When this node becomes the leader, it is the end of the epoch's first record, so that the new controller starts from
/// everything that is committed.
/// </param>
/// <param name="IsGained">Whether this node has become the leader.</param>
internal sealed record LeaderTransition(int LeaderId, int Epoch, long Offset, bool IsGained);
