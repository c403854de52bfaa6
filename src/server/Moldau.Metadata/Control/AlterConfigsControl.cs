using Moldau.Metadata.Image;
using Moldau.Metadata.Policies;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Control;

/// <summary>Handles IncrementalAlterConfigs and AlterConfigs.</summary>
internal sealed class AlterConfigsControl(ControllerState state, ConfigControl configs, PolicyControl policies)
{
    /// <summary>
    /// Handles IncrementalAlterConfigs (key 44), which changes single keys. The changes of a resource are applied together or not at all.
    /// </summary>
    /// <remarks>
    /// Errors by resource: INVALID_CONFIG, INVALID_REQUEST, UNKNOWN_TOPIC_OR_PARTITION, BROKER_ID_NOT_REGISTERED, UNSUPPORTED_VERSION
    /// (unknown type), POLICY_VIOLATION.
    /// </remarks>
    /// <param name="resources">The changes; each resource occurs once.</param>
    /// <param name="validateOnly">Whether the changes are only checked.</param>
    /// <param name="isByNode">Whether a node asks, which may change the write mode of a topic.</param>
    internal ControllerResult<IReadOnlyList<ApiError>> Alter(IReadOnlyList<ResourceChanges> resources, bool validateOnly, bool isByNode) =>
        ForEach(resources, validateOnly, (resource, judge, records) =>
            configs.Alter(resource.Resource, resource.Changes, isByNode ? ConfigOrigin.Node : ConfigOrigin.User, judge, records)
        );

    /// <summary>Handles AlterConfigs (key 33), which replaces the whole configuration of a resource.</summary>
    /// <remarks>Errors: as <see cref="Alter"/>.</remarks>
    /// <param name="resources">The new values; each resource occurs once, and each change is a <see cref="ConfigOperation.Set"/>.</param>
    /// <param name="validateOnly">Whether the changes are only checked.</param>
    internal ControllerResult<IReadOnlyList<ApiError>> Replace(IReadOnlyList<ResourceChanges> resources, bool validateOnly) =>
        ForEach(resources, validateOnly, (resource, judge, records) =>
            configs.Replace(resource.Resource, resource.Changes, judge, records)
        );

    private ControllerResult<IReadOnlyList<ApiError>> ForEach(
        IReadOnlyList<ResourceChanges> resources,
        bool validateOnly,
        Func<ResourceChanges, PolicyJudge, List<MetadataRecord>, ApiError> change
    )
    {
        PolicyJudge judge = policies.Begin();
        var seen = new HashSet<ConfigResource>();
        var records = new List<MetadataRecord>();
        var errors = new List<ApiError>(resources.Count);
        foreach (ResourceChanges resource in resources)
        {
            Invariant.That(seen.Add(resource.Resource));
            ApiError error = CheckType(resource.Resource.Type);
            errors.Add(error.IsFailure ? error : change(resource, judge, records));
        }

        AddClearElr(records);
        if (records.Count > Limits.RecordsPerOperation)
        {
            return ControllerResult<IReadOnlyList<ApiError>>.Of([.. Enumerable.Repeat(OperationTooLargeException.Error, resources.Count)]);
        }

        AddCandidates(records);
        return new ControllerResult<IReadOnlyList<ApiError>>(validateOnly ? [] : records, errors, true);
    }

    private static ApiError CheckType(ConfigResourceType type) =>
        type
            is ConfigResourceType.Topic
                or ConfigResourceType.Broker
                or ConfigResourceType.BrokerLogger
                or ConfigResourceType.ClientMetrics
                or ConfigResourceType.Group
            ? ApiError.None
            : new ApiError(ErrorCode.UnsupportedVersion, $"Unknown resource type {(sbyte)type}.");

    /// <summary>
    /// Clears the ELR after a change of min.insync.replicas, because its members were only eligible under the old value. Also if ELR was
    /// disabled: it may be enabled again.
    /// </summary>
    private void AddClearElr(List<MetadataRecord> records)
    {
        if (!state.ElrEnabled && !state.Index.HasElr)
            return;
        var clears = new List<MetadataRecord>();
        foreach (MetadataRecord record in records)
        {
            if (record.Message is not ConfigRecord { Name: ConfigControl.MinInsyncReplicas } config)
                continue;
            string topic = (ConfigResourceType)config.ResourceType == ConfigResourceType.Topic ? config.ResourceName : "";
            clears.Add(new MetadataRecord(new ClearElrRecord { TopicName = topic }, 0));
        }

        records.AddRange(clears);
    }

    /// <summary>
    /// Stores again who may lead the partitions without a leader, which a ClearElrRecord removes too. Nothing is committed without a
    /// leader, so that the eligible replicas still have all records.
    /// Otherwise only an unclean election could bring such a partition back. If an Apache Kafka controller may take over, one replica
    /// remains: after the election of one, it would keep the others eligible although the new leader may commit records alone.
    /// </summary>
    private void AddCandidates(List<MetadataRecord> records)
    {
        var cleared = records
            .Select(record => record.Message)
            .OfType<ClearElrRecord>()
            .Select(record => record.TopicName)
            .ToHashSet(StringComparer.Ordinal);
        if (cleared.Count == 0)
            return;
        bool hasKafka = state.Cluster.Controllers.Values.Any(static controller => !controller.IsMoldau);
        foreach (TopicIdPartition id in state.Index.Leaderless)
        {
            TopicImage topic = state.Topics.Find(id.TopicId)!;
            if (!cleared.Contains("") && !cleared.Contains(topic.Name))
                continue;
            PartitionRegistration partition = topic.Partition(id.Partition)!;
            if (partition is { Elr.IsEmpty: true, LastKnownElr.IsEmpty: true })
                continue;
            var restored = new PartitionChangeRecord
            {
                TopicId = id.TopicId,
                PartitionId = id.Partition,
                EligibleLeaderReplicas =
                [
                    .. hasKafka ? partition.Elr.OrderByDescending(partition.LastKnownElr.Contains).Take(1) : partition.Elr,
                ],
                LastKnownElr = [.. partition.LastKnownElr],
            };
            records.Add(new MetadataRecord(restored, state.MetadataVersion.PartitionChangeRecordVersion));
        }
    }
}
