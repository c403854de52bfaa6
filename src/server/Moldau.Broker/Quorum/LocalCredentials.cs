using Moldau.Broker.Quorum.Snapshots;
using Moldau.Metadata;
using Moldau.Metadata.Image;
using Moldau.Protocol.Messages;
using Moldau.Raft;

namespace Moldau.Broker.Quorum;

/// <summary>
/// Reads the SCRAM credentials and the controllers in this node's replica of the metadata log, whether they are committed or not. Which
/// records are committed is known only when the quorum has a leader, and its members must be able to log in to, and recognize, each other
/// before that.
/// </summary>
internal static class LocalCredentials
{
    /// <summary>Returns an image with the credentials and controllers only. Blocking.</summary>
    /// <param name="bootstrap">The records that formatting has written.</param>
    /// <param name="log">The log.</param>
    /// <param name="snapshots">Opens snapshots.</param>
    /// <param name="latest">The latest snapshot; null if there is none.</param>
    public static MetadataImage Read(IEnumerable<MetadataRecord> bootstrap, RaftLog log, SnapshotStore snapshots, OffsetAndEpoch? latest)
    {
        var delta = new MetadataDelta(MetadataImage.Empty);
        Replay(delta, bootstrap);
        long offset = log.StartOffset;
        if (latest is { Offset: > 0 } id)
        {
            using SnapshotReader snapshot = snapshots.Open(id);
            Replay(delta, snapshot.Records());
            offset = Math.Max(offset, id.Offset);
        }

        while (offset < log.EndOffset && log.Read(offset, log.EndOffset) is { Count: > 0 } batches)
        {
            foreach (ReadOnlyMemory<byte> bytes in batches)
            {
                CommittedBatch batch = MetadataBatches.Decode(bytes);
                Replay(delta, batch.Records);
                offset = batch.LastOffset + 1;
            }
        }

        return delta.Apply(MetadataProvenance.Empty);
    }

    private static void Replay(MetadataDelta delta, IEnumerable<MetadataRecord> records)
    {
        foreach (MetadataRecord record in records)
        {
            if (
                record.Message
                is UserScramCredentialRecord
                    or RemoveUserScramCredentialRecord
                    or RegisterControllerRecord
                    or UnregisterControllerRecord
            )
                delta.Replay(record.Message);
        }
    }
}
