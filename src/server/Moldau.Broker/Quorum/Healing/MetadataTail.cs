using Moldau.Metadata;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Raft;

namespace Moldau.Broker.Quorum.Healing;

/// <summary>Describes the committed records of this node that the leader of the quorum lacks (docs/design/damage.md#witnesses).</summary>
internal sealed class MetadataTail
{
    private const int ChangesMax = 20;

    private readonly OrderedDictionary<string, int> changes = [];
    private readonly RefuseLeader refused;
    private readonly long end;
    private int unlisted;

    /// <summary>Reads the records. Blocking.</summary>
    /// <exception cref="IOException">The disk failed, or descriptors are missing.</exception>
    public MetadataTail(RaftLog log, RefuseLeader refused)
    {
        (this.refused, end) = (refused, log.EndOffset);
        if (refused.MayLackMore || refused.From < log.StartOffset)
            Add("earlier records that cannot be compared");
        long offset = Math.Max(refused.From, log.StartOffset);
        try
        {
            while (offset < end && log.Read(offset, end) is [_, ..] batches)
                batches.ForEach(batch => offset = AddChangesOf(batch));
        }
        catch (Exception broken) when (broken is MetadataLogCorruptException or RecordFormatException or WireFormatException)
        {
            // The offset shows that the rest was not read.
        }

        if (offset < end)
            Add($"unreadable records from offset {offset} on");
    }

    /// <summary>Gets the offset of the first record.</summary>
    public long From => refused.From;

    /// <summary>Gets whether all records were read, and are no-ops or changes of the quorum's leader.</summary>
    public bool ChangesNothing => changes.Count == 0;

    /// <summary>Gets why the node stops, with the least destructive remedy first.</summary>
    public string Refusal =>
        $"the metadata of the quorum has gone back in time: its leader, node {refused.LeaderId}, lacks the records that this node has "
        + $"from offset {refused.From} to {end - 1}. "
        + (ChangesNothing ? "They change nothing. Start this node again, and it drops them" : $"They contain: {Changes}. {Remedies}");

    private static string Remedies =>
        "Stop all nodes, and find out which side was restored from older copies, or formatted again. "
        + "(1) If you have just restored snapshots of all nodes, nothing has to be lost: copy this folder from the node whose "
        + "message names the highest offset, restore all nodes once more, replace the folder on each voter by the copy, and start them. "
        + "(2) To keep the metadata of this node otherwise, put a copy of this folder on one voter, and start that voter with "
        + $"{MetadataRecovery.PlanSetting}. Records of the other side may then win, unless you empty its brokers. "
        + "(3) To give up all data of this node instead, empty its log directories. See docs/runbooks/volume-snapshots.md";

    private string Changes =>
        string.Join("; ", changes.Select(static each => each.Value > 1 ? $"{each.Key} ({each.Value} times)" : each.Key))
        + (unlisted > 0 ? $"; and {unlisted} more records" : "");

    // Without values, which may be secrets.
    private static string Describe(IMessage record) =>
        record switch
        {
            TopicRecord topic => $"topic {topic.Name} created",
            RemoveTopicRecord topic => $"topic with id {topic.TopicId} deleted",
            PartitionRecord => "partition created",
            PartitionChangeRecord or ClearElrRecord => "leader, ISR or replicas of a partition changed",
            ConfigRecord config => $"{config.Name} of {(config.ResourceName.Length > 0 ? config.ResourceName : "the cluster")} changed",
            AccessControlEntryRecord acl => $"ACL for {acl.Principal} on {acl.ResourceName} created",
            RemoveAccessControlEntryRecord => "ACL deleted",
            UserScramCredentialRecord user => $"password of user {user.Name} set",
            RemoveUserScramCredentialRecord user => $"password of user {user.Name} deleted",
            ClientQuotaRecord quota => $"quota {quota.Key} changed",
            FeatureLevelRecord feature => $"feature {feature.Name} changed",
            ProducerIdsRecord ids => $"producer ids given to broker {ids.BrokerId}",
            RegisterBrokerRecord broker => $"broker {broker.BrokerId} registered",
            BrokerRegistrationChangeRecord broker => $"state of broker {broker.BrokerId} changed",
            RegisterControllerRecord controller => $"controller {controller.ControllerId} registered",
            _ => record.GetType().Name,
        };

    // Returns the offset after the batch.
    private long AddChangesOf(ReadOnlyMemory<byte> batch)
    {
        foreach (MetadataRecord record in MetadataBatches.Decode(batch).Records.Where(static each => each.Message is not NoOpRecord))
            Add(Describe(record.Message));
        BatchOutline outline = ControlRecordCodec.Outline(batch);
        if (outline is { Voters: not null } or { KRaftVersion: not null })
            Add("voters changed");
        return outline.LastOffset + 1;
    }

    private void Add(string change)
    {
        if (changes.TryGetValue(change, out int count) || changes.Count < ChangesMax)
            changes[change] = count + 1;
        else
            unlisted++;
    }
}
