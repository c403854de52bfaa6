using System.Collections.Immutable;
using Moldau.Metadata.Demoting;
using Moldau.Metadata.Features;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security.Sasl;

namespace Moldau.Metadata.Control;

/// <summary>
/// Represents the replicated state of the controller: the image at the end of the log, uncommitted records included, and the data derived
/// from it. Changes only through <see cref="Replay"/>. Images are immutable, so that reverting means restoring an older reference and
/// updating the index.
/// </summary>
/// <param name="secrets">Derives the secrets of delegation tokens; null if they are disabled.</param>
internal sealed class ControllerState(TokenSecrets? secrets = null)
{
    private readonly record struct Snapshot(
        long Offset,
        MetadataImage Image,
        MetadataImage? BeforeTransaction,
        long TransactionStart,
        ImmutableDictionary<int, long> RegistrationOffsets
    );

    private readonly LinkedList<Snapshot> uncommitted = new();
    private Snapshot committed = new(-1, MetadataImage.Empty, null, -1, ImmutableDictionary<int, long>.Empty);
    private ImageTip tip = new(MetadataImage.Empty);
    private DemotionSet demotions = DemotionSet.Empty;
    private ImmutableDictionary<int, long> registrationOffsets = ImmutableDictionary<int, long>.Empty;

    /// <summary>Gets the image of all replayed records.</summary>
    internal MetadataImage Image => tip.Image;

    /// <summary>Gets the index of the image's partitions.</summary>
    internal PartitionIndex Index { get; } = new();

    /// <summary>Gets the index of the image's delegation tokens.</summary>
    internal TokenIndex Tokens { get; } = new(secrets);

    /// <summary>Gets the offset of the last replayed record; -1 before the first.</summary>
    internal long LastOffset { get; private set; } = -1;

    /// <summary>Gets the offset of the last committed record; -1 before the first.</summary>
    internal long CommittedOffset => committed.Offset;

    /// <summary>Gets the number of batches that were replayed and are not committed.</summary>
    internal int UncommittedBatches => uncommitted.Count;

    /// <summary>Gets the offset at which the open metadata transaction starts; -1 if none is open.</summary>
    internal long TransactionStart { get; private set; } = -1;

    internal ClusterImage Cluster => Image.Cluster;

    internal TopicsImage Topics => Image.Topics;

    internal DemotionSet Demotions => demotions = demotions.Update(Image);

    internal MetadataVersion MetadataVersion => Image.Features.VersionOrThrow;

    internal bool ElrEnabled => Image.Features.Level(FeatureCatalog.ElrVersion) > 0;

    /// <summary>Returns the offset of a broker's registration. The broker can be unfenced once it has read up to this offset.</summary>
    internal long RegistrationOffset(int broker) => registrationOffsets.GetValueOrDefault(broker, -1);

    /// <summary>Replays a record.</summary>
    internal void Replay(MetadataRecord record, long offset)
    {
        Invariant.That(offset > LastOffset);
        switch (record.Message)
        {
            case PartitionRecord r:
                ReplayPartition(r, r.TopicId, r.PartitionId);
                break;
            case PartitionChangeRecord r:
                ReplayPartition(r, r.TopicId, r.PartitionId);
                break;
            default:
                ReplayOther(record, offset);
                break;
        }

        LastOffset = offset;
    }

    private void ReplayPartition(IMessage message, Uuid topicId, int number)
    {
        PartitionRegistration? before = tip.Partition(topicId, number);
        tip.Replay(message);
        Index.Update(new TopicIdPartition(topicId, number), before, tip.Partition(topicId, number));
    }

    private void ReplayOther(MetadataRecord record, long offset)
    {
        MetadataImage before = Image;
        CheckFeature(record.Message);
        tip.Replay(record.Message);
        switch (record.Message)
        {
            case BeginTransactionRecord:
                TransactionStart = offset;
                break;
            case EndTransactionRecord:
                TransactionStart = -1;
                break;
            case AbortTransactionRecord:
                TransactionStart = -1;
                UpdateIndexes(before);
                break;
            case RegisterBrokerRecord r:
                registrationOffsets = registrationOffsets.SetItem(r.BrokerId, offset);
                break;
            case UnregisterBrokerRecord r:
                registrationOffsets = registrationOffsets.Remove(r.BrokerId);
                break;
            case TopicRecord r:
                Index.Update(null, Topics.Find(r.TopicId));
                break;
            case RemoveTopicRecord r:
                Index.Update(before.Topics.Find(r.TopicId), null);
                break;
            case ClearElrRecord:
                Index.Update(before.Topics, Topics);
                break;
            case DelegationTokenRecord r:
                Tokens.Add(r.TokenId);
                break;
            case RemoveDelegationTokenRecord r:
                Tokens.Remove(r.TokenId);
                break;
        }
    }

    /// <summary>Saves the state at the end of a batch, which can be committed or reverted to.</summary>
    internal void EndBatch()
    {
        Invariant.That(uncommitted.Count < Limits.UncommittedBatches);
        uncommitted.AddLast(Now());
    }

    /// <summary>Marks all batches up to <paramref name="offset"/> as committed.</summary>
    internal void Commit(long offset)
    {
        while (uncommitted.First is { } next && next.Value.Offset <= offset)
        {
            committed = next.Value;
            uncommitted.RemoveFirst();
        }
    }

    /// <summary>Reverts to the last committed batch.</summary>
    internal void Revert()
    {
        uncommitted.Clear();
        Restore(committed);
    }

    /// <summary>Reverts to the end of the batch whose last record has an offset.</summary>
    internal void RevertTo(long lastOffset)
    {
        while (uncommitted.Last is { } last && last.Value.Offset > lastOffset)
            uncommitted.RemoveLast();
        Snapshot wanted = uncommitted.Last?.Value ?? committed;
        Invariant.That(wanted.Offset == lastOffset);
        Restore(wanted);
    }

    private void Restore(Snapshot snapshot)
    {
        MetadataImage before = Image;
        tip = new ImageTip(snapshot.Image, snapshot.BeforeTransaction);
        LastOffset = snapshot.Offset;
        TransactionStart = snapshot.TransactionStart;
        registrationOffsets = snapshot.RegistrationOffsets;
        UpdateIndexes(before);
    }

    /// <summary>Replaces the whole state by a snapshot that ends with <paramref name="lastContainedOffset"/>.</summary>
    internal void LoadSnapshot(IEnumerable<MetadataRecord> records, long lastContainedOffset)
    {
        uncommitted.Clear();
        MetadataImage before = Image;
        tip = new ImageTip(MetadataImage.Empty);
        TransactionStart = -1;
        registrationOffsets = ImmutableDictionary<int, long>.Empty;
        foreach (MetadataRecord record in records)
        {
            CheckFeature(record.Message);
            tip.Replay(record.Message);
            if (record.Message is RegisterBrokerRecord r)
                registrationOffsets = registrationOffsets.SetItem(r.BrokerId, lastContainedOffset);
        }

        LastOffset = lastContainedOffset;
        committed = Now();
        UpdateIndexes(before);
    }

    private void UpdateIndexes(MetadataImage before)
    {
        Index.Update(before.Topics, Topics);
        Tokens.Update(before.DelegationTokens, Image.DelegationTokens);
    }

    private Snapshot Now() => new(LastOffset, Image, tip.BeforeTransaction, TransactionStart, registrationOffsets);

    private static void CheckFeature(IMessage message)
    {
        // Brokers keep unknown feature levels as data. A controller must refuse them: it would write records for a level that it does not
        // implement.
        if (message is not FeatureLevelRecord record)
            return;
        LevelRange supported = FeatureCatalog.Supported.GetValueOrDefault(record.Name, LevelRange.Disabled);
        if (!supported.Contains(record.FeatureLevel))
            throw new UnsupportedFeatureLevelException(record.Name, record.FeatureLevel, supported.ToString());
    }
}
