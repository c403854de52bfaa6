using Moldau.Broker.Backups;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Control;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Recovery.Refills;

/// <summary>Carries out the plan for a topic: completes the request that creates it again (<see cref="RestoredTopicId"/>).</summary>
internal sealed class TopicReturn(BackupServices services, TopicChooser chooser)
{
    // Retention may be what the topic is restored from.
    private static readonly KeyValuePair<string, string>[] NoRetention =
    [
        new(TopicKeys.RetentionMs.Name, "-1"),
        new(TopicKeys.RetentionBytes.Name, "-1"),
    ];

    /// <summary>Gets what makes the plans.</summary>
    public TopicChooser Chooser => chooser;

    /// <summary>Fills in the partitions, replicas, settings and id of a topic. Returns why it cannot be restored.</summary>
    /// <param name="topic">The topic in the request.</param>
    /// <param name="wanted">A <see cref="TopicAtTime"/> or a <see cref="DeletedTopicName"/>.</param>
    /// <param name="acceptedPlan">The id of the plan whose shortfalls the client accepts.</param>
    /// <param name="isDryRun">Whether the topic will not be created.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public async Task<ApiError> CompleteAsync(
        CreateTopicsRequest.CreatableTopic topic,
        string wanted,
        string? acceptedPlan,
        bool isDryRun,
        CancellationToken cancellation
    )
    {
        (TopicChoice? choice, ApiError error) = await chooser.ChooseAsync(topic.Name, wanted, cancellation);
        if (choice is null)
            return error;
        if (choice.Plan.FindObjection(acceptedPlan) is { } objection)
            return new ApiError(ErrorCode.InvalidRequest, objection);
        SavedTopic source = choice.Source;
        Uuid id = choice.IsCopy ? TopicAtTime.NewId(RandomIds.Next(services.Scheduler), choice.Plan.PointMs) : source.Id;
        int epoch = choice.Logs.Select(static log => log.Version.LeaderEpoch).Append(0).Max() + RestoredTopicId.EpochJump;
        (topic.NumPartitions, topic.ReplicationFactor, topic.Assignments) = (source.Partitions, choice.Replicas, []);
        topic.Configs =
        [
            .. (choice.IsCopy ? NoRetention : [])
                .UnionBy(MirrorRules.AsRestored(source.Configs, source.Name, topic.Name), static config => config.Key)
                .Append(new(RestoredTopicId.Key, new RestoredTopicId(id, epoch).ToString()))
                .Select(static config => new CreateTopicsRequest.CreatableTopicConfig { Name = config.Key, Value = config.Value }),
        ];
        try
        {
            if (isDryRun)
                return ApiError.None;
            await OrderAsync(id, choice, cancellation);
            services.Logger.TopicRestorePlanned(topic.Name, choice.Plan.Chosen, choice.Plan.Id, choice.Plan.Shortfalls.Count);
            return ApiError.None;
        }
        catch (Exception failure) when (BackupServices.IsFailure(failure))
        {
            services.Failed($"Recording the restore of {topic.Name}", failure);
            return new ApiError(ErrorCode.KafkaStorageError, $"The backup cannot be written: {failure.Message}");
        }
    }

    // Records that a restore is pending. It has ended when the backup describes all partitions under the id
    // (docs/design/crash-recovery.md#opening-a-replica). The leaders of a copy find its records there.
    private async Task OrderAsync(Uuid topicId, TopicChoice choice, CancellationToken cancellation)
    {
        (string key, long nowMs) = (BackupKeys.Copy(topicId), services.NowMs);
        RestorePoint Record(SavedTopic topic) =>
            new(
                nowMs,
                new SavedMetadata
                {
                    ClusterId = choice.Metadata.ClusterId,
                    Offset = choice.Metadata.Offset,
                    Topics = [topic],
                },
                choice.Logs
            );
        // Unlike the order, this record stays for as long as earlier restore points.
        if (!choice.IsCopy)
        {
            byte[] content = BackupCodec.Encode(Record(choice.Source with { DeletedAtMs = choice.Source.DeletedAtMs ?? nowMs }));
            await services.PutAsync(BackupKeys.Return(nowMs, topicId), content, cancellation);
        }

        // A topic that was deleted while it was being copied still needs that order.
        if (choice.Logs.Length == choice.Source.Partitions || (await services.Reader.ListAsync(key, cancellation)).Count == 0)
            await services.PutAsync(key, BackupCodec.Encode(Record(choice.Source with { DeletedAtMs = null })), cancellation);
    }
}
