using System.Collections.Immutable;
using Moldau.Metadata.Image;
using Moldau.Metadata.Policies;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Metadata.Control;

/// <summary>Handles CreateTopics.</summary>
internal sealed class TopicCreation(
    ControllerOptions options,
    ControllerState state,
    ConfigControl configs,
    PartitionAssignment assignment,
    PolicyControl policies
)
{
    /// <summary>Handles CreateTopics (key 19). Each topic succeeds or fails on its own.</summary>
    /// <remarks>
    /// Errors by topic: TOPIC_ALREADY_EXISTS, INVALID_TOPIC_EXCEPTION, INVALID_PARTITIONS, INVALID_REPLICATION_FACTOR,
    /// INVALID_REPLICA_ASSIGNMENT, INVALID_CONFIG, INVALID_REQUEST, POLICY_VIOLATION (too many partitions in one request, the
    /// topic of the mirrors, or the topic's policy), THROTTLING_QUOTA_EXCEEDED, TOPIC_AUTHORIZATION_FAILED.
    /// </remarks>
    /// <param name="context">The context. Without access to a topic's configuration, the response does not contain it.</param>
    /// <param name="request">The request.</param>
    internal ControllerResult<CreateTopicsResponse> Create(ControllerContext context, CreateTopicsRequest request)
    {
        var records = new List<MetadataRecord>();
        var response = new CreateTopicsResponse();
        // The metadata log cannot be created by anybody, and the error says so.
        var refused = new HashSet<string>(
            request
                .Topics.Select(static topic => topic.Name)
                .Where(name => name != TopicNames.ClusterMetadata && !MayCreate(context.Access, name)),
            StringComparer.Ordinal
        );
        bool tooMany = TotalPartitions(request, refused) > Limits.PartitionsPerRequest;
        var names = new SortedSet<string>(StringComparer.Ordinal);
        var duplicates = new SortedSet<string>(request.Topics.Select(t => t.Name).Where(name => !names.Add(name)), StringComparer.Ordinal);
        var created = new CreatedTopics(policies.Begin());
        foreach (CreateTopicsRequest.CreatableTopic topic in request.Topics)
        {
            if (duplicates.Contains(topic.Name))
                continue;
            var result = new CreateTopicsResponse.CreatableTopicResult { Name = topic.Name, ErrorMessage = null };
            ApiError error =
                refused.Contains(topic.Name) ? ApiError.Refused(ErrorCode.TopicAuthorizationFailed, ApiKey.CreateTopics, topic.Name)
                : tooMany ? new ApiError(ErrorCode.PolicyViolation, "Excessively large number of partitions per request.")
                : Create(context, topic, MayDescribe(context.Access, topic.Name), created, records, result);
            result.ErrorCode = (short)error.Code;
            result.ErrorMessage = error.Message;
            response.Topics.Add(result);
        }

        foreach (string name in duplicates)
        {
            response.Topics.Add(
                new CreateTopicsResponse.CreatableTopicResult
                {
                    Name = name,
                    ErrorCode = (short)ErrorCode.InvalidRequest,
                    ErrorMessage = "Duplicate topic name.",
                }
            );
        }

        return records.Count > Limits.RecordsPerOperation
            ? ControllerResult<CreateTopicsResponse>.Of(TooLarge(request))
            : new ControllerResult<CreateTopicsResponse>(request.ValidateOnly ? [] : records, response, true);
    }

    private static CreateTopicsResponse TooLarge(CreateTopicsRequest request)
    {
        var response = new CreateTopicsResponse();
        foreach (string name in request.Topics.Select(topic => topic.Name).Distinct(StringComparer.Ordinal))
        {
            response.Topics.Add(
                new CreateTopicsResponse.CreatableTopicResult
                {
                    Name = name,
                    ErrorCode = (short)OperationTooLargeException.Error.Code,
                    ErrorMessage = OperationTooLargeException.Error.Message,
                }
            );
        }

        return response;
    }

    private static bool MayCreate(Access access, string name) =>
        access.Check(ApiKey.CreateTopics, ResourceType.Topic, name) == ErrorCode.None;

    // Quietly: the answer only selects what the response contains, and the topic is created in any case.
    private static bool MayDescribe(Access access, string name) =>
        (access with { IsQuiet = true }).Check(ApiKey.DescribeConfigs, ResourceType.Topic, name) == ErrorCode.None;

    private long TotalPartitions(CreateTopicsRequest request, HashSet<string> refused)
    {
        long total = 0;
        foreach (CreateTopicsRequest.CreatableTopic topic in request.Topics)
        {
            if (refused.Contains(topic.Name))
                continue;
            total +=
                topic.Assignments.Count > 0 ? topic.Assignments.Count
                : topic.NumPartitions == -1 ? options.DefaultPartitions
                : Math.Max(0, topic.NumPartitions);
        }

        return total;
    }

    private ApiError Create(
        ControllerContext context,
        CreateTopicsRequest.CreatableTopic topic,
        bool describe,
        CreatedTopics created,
        List<MetadataRecord> records,
        CreateTopicsResponse.CreatableTopicResult result
    )
    {
        ApiError error = CheckName(topic.Name, created);
        if (error.IsFailure)
            return error;
        ImmutableArray<string> nulls = [.. topic.Configs.Where(c => c.Value is null).Select(c => c.Name)];
        if (!nulls.IsEmpty)
            return new ApiError(ErrorCode.InvalidConfig, $"Null value not supported for topic configs: {string.Join(',', nulls)}");
        error = CheckRestore(context, topic, records.Count == 0, out RestoredTopicId? restored);
        if (error.IsFailure)
            return error;
        SortedDictionary<string, string> own = OwnConfigs(topic);
        AddDefaults(topic.Name, own, created.Judge, hasRecords: restored is not null || MirrorRules.HasMode(own));
        var configRecords = new List<MetadataRecord>();
        error = MirrorRules.CheckCreation(topic.Name, own, context.Access.IsNode, restored is not null);
        if (!error.IsFailure && topic.Configs.Count + own.Count > 0)
        {
            ImmutableArray<ConfigChange> changes =
            [
                .. own.Select(static each => new ConfigChange(each.Key, ConfigOperation.Set, each.Value)),
            ];
            error = configs.Alter(ConfigResource.Topic(topic.Name), changes, ConfigOrigin.Creation, created.Judge, configRecords);
        }

        if (error.IsFailure)
            return error;
        error = Assign(
            topic,
            ReplicaDemand.Of(own),
            DefaultFactor(topic.Name, created.Judge),
            out ImmutableArray<PartitionRegistration> partitions
        );
        if (!error.IsFailure)
            error = created.Judge.Admit(null, TopicShape.Of(topic.Name, created.Judge.ValuesOf(own), partitions));
        if (!error.IsFailure)
            error = context.TakeQuota(partitions.Length);
        if (error.IsFailure)
            return error;

        Uuid id = restored?.TopicId ?? options.Random.NewId();
        created.Add(topic.Name);
        Describe(own, describe, id, partitions, result);
        records.Add(new MetadataRecord(new TopicRecord { Name = topic.Name, TopicId = id }, 0));
        records.AddRange(configRecords);
        for (int number = 0; number < partitions.Length; number++)
            records.Add(AsRestored(partitions[number], restored).ToRecord(id, number, state.MetadataVersion));
        return ApiError.None;
    }

    // The records of a restored or mirrored topic exist already, and no default retention may delete them.
    private static void AddDefaults(string topic, SortedDictionary<string, string> own, PolicyJudge judge, bool hasRecords)
    {
        foreach ((string key, string value) in judge.DefaultsFor(topic, own))
        {
            if (!hasRecords || key is not ("retention.ms" or "retention.bytes" or "cleanup.policy"))
                own[key] = value;
        }
    }

    private short DefaultFactor(string topic, PolicyJudge judge) =>
        short.CreateSaturating(Math.Max(options.DefaultReplicationFactor, judge.Policies.For(topic)?.LeastFactor ?? 0));

    // If a key occurs several times, the last value counts.
    private static SortedDictionary<string, string> OwnConfigs(CreateTopicsRequest.CreatableTopic topic)
    {
        var own = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (CreateTopicsRequest.CreatableTopicConfig config in topic.Configs)
        {
            if (config.Name != RestoredTopicId.Key && !MirrorRules.IsDefault(config.Name, config.Value))
                own[config.Name] = config.Value!;
        }

        return own;
    }

    private ApiError CheckRestore(
        ControllerContext context,
        CreateTopicsRequest.CreatableTopic topic,
        bool isFirst,
        out RestoredTopicId? restored
    )
    {
        restored = null;
        if (topic.Configs.FirstOrDefault(static config => config.Name == RestoredTopicId.Key) is not { } given)
            return ApiError.None;
        restored = RestoredTopicId.Parse(given.Value);
        return RestoredTopicId.Authorize(context.Access, topic.Name) is { IsFailure: true } refused ? refused
            : restored is not { } found
                ? new ApiError(ErrorCode.InvalidConfig, "A deleted topic is restored through a broker that keeps a backup.")
            : !isFirst ? new ApiError(ErrorCode.InvalidRequest, "A topic is restored alone.")
            : state.Topics.Find(found.TopicId) is { } other
                ? new ApiError(ErrorCode.TopicAlreadyExists, $"Topic '{other.Name}' has the id.")
            : ApiError.None;
    }

    // Only the leader gets the records from the backup. Both epochs are above those of the deleted topic, which a broker may still know.
    private static PartitionRegistration AsRestored(PartitionRegistration partition, RestoredTopicId? restored) =>
        restored is not { LeaderEpoch: var epoch }
            ? partition
            : partition with
            {
                Isr = [partition.Leader],
                LeaderEpoch = epoch,
                PartitionEpoch = (int)Math.Min(1000L * epoch, int.MaxValue / 2),
            };

    private ApiError CheckName(string name, CreatedTopics created)
    {
        if (name == TopicNames.ClusterMetadata)
            return new ApiError(ErrorCode.InvalidRequest, $"Creation of internal topic {name} is prohibited.");
        if (state.Topics.Find(name) is not null)
            return new ApiError(ErrorCode.TopicAlreadyExists, $"Topic '{name}' already exists.");
        if (TopicNames.Reject(name) is { } reason)
            return new ApiError(ErrorCode.InvalidTopicException, reason);
        if (options.IgnoresTopicCase && created.IgnoringCase(name, state.Topics.Ids.Keys) is { } other)
        {
            return new ApiError(
                ErrorCode.InvalidTopicException,
                $"Topic '{name}' differs from existing topic '{other}' in case only, and a log directory is on a volume that ignores case"
            );
        }

        if (options.ReservesDeviceNames && DeviceNames.IsReserved($"{name}-0"))
        {
            return new ApiError(
                ErrorCode.InvalidTopicException,
                $"Topic '{name}' cannot have a folder: Windows reserves the part before the first '.' for a device"
            );
        }

        string? colliding = TopicNames.HasCollisionCharacters(name) ? state.Index.Colliding(name) ?? created.Colliding(name) : null;
        return colliding is null
            ? ApiError.None
            : new ApiError(ErrorCode.InvalidTopicException, $"Topic '{name}' collides with existing topic: {colliding}");
    }

    private ApiError Assign(
        CreateTopicsRequest.CreatableTopic topic,
        ReplicaDemand? demand,
        short defaultFactor,
        out ImmutableArray<PartitionRegistration> partitions
    )
    {
        partitions = [];
        if (topic.Assignments.Count > 0)
            return AssignManually(topic, demand, out partitions);
        if (topic.ReplicationFactor is < -1 or 0)
        {
            return new ApiError(
                ErrorCode.InvalidReplicationFactor,
                "Replication factor must be larger than 0, or -1 to use the default value."
            );
        }

        if (topic.NumPartitions is < -1 or 0)
            return new ApiError(ErrorCode.InvalidPartitions, "Number of partitions was set to an invalid non-positive value.");
        int count = topic.NumPartitions == -1 ? options.DefaultPartitions : topic.NumPartitions;
        return assignment.Automatic(count, topic.ReplicationFactor == -1 ? defaultFactor : topic.ReplicationFactor, demand, out partitions);
    }

    private ApiError AssignManually(
        CreateTopicsRequest.CreatableTopic topic,
        ReplicaDemand? demand,
        out ImmutableArray<PartitionRegistration> partitions
    )
    {
        partitions = [];
        if (topic.ReplicationFactor != -1)
        {
            return new ApiError(
                ErrorCode.InvalidRequest,
                "A manual partition assignment was specified, but replication factor was not set to -1."
            );
        }

        if (topic.NumPartitions != -1)
            return new ApiError(
                ErrorCode.InvalidRequest,
                "A manual partition assignment was specified, but numPartitions was not set to -1."
            );
        var made = new SortedDictionary<int, PartitionRegistration>();
        int? replicationFactor = null;
        foreach (CreateTopicsRequest.CreatableReplicaAssignment given in topic.Assignments)
        {
            if (made.ContainsKey(given.PartitionIndex))
            {
                return new ApiError(
                    ErrorCode.InvalidReplicaAssignment,
                    $"Found multiple manual partition assignments for partition {given.PartitionIndex}"
                );
            }

            ApiError error = assignment.Manual(
                [.. given.BrokerIds],
                replicationFactor,
                given.PartitionIndex,
                demand,
                out PartitionRegistration? partition
            );
            if (error.IsFailure)
                return error;
            made[given.PartitionIndex] = partition!;
            replicationFactor = given.BrokerIds.Count;
        }

        if (made.Keys.First() != 0 || made.Keys.Last() != made.Count - 1)
        {
            return new ApiError(ErrorCode.InvalidReplicaAssignment, "partitions should be a consecutive 0-based integer sequence");
        }

        partitions = [.. made.Values];
        return ApiError.None;
    }

    private void Describe(
        SortedDictionary<string, string> own,
        bool describe,
        Uuid id,
        ImmutableArray<PartitionRegistration> partitions,
        CreateTopicsResponse.CreatableTopicResult result
    )
    {
        result.TopicId = id;
        result.Configs ??= [];
        if (!describe)
        {
            result.TopicConfigErrorCode = (short)ErrorCode.TopicAuthorizationFailed;
            return;
        }

        result.NumPartitions = partitions.Length;
        result.ReplicationFactor = (short)partitions[0].Replicas.Length;
        ConfigurationsImage image = state.Image.Configs;
        IReadOnlyList<EffectiveConfig> effective = options.ConfigRules.EffectiveTopicConfigs(
            own,
            image.Of(ConfigResource.Broker(options.NodeId)),
            image.Of(ConfigResource.ClusterDefault)
        );
        foreach (EffectiveConfig config in effective)
        {
            result.Configs.Add(
                new CreateTopicsResponse.CreatableTopicConfigs
                {
                    Name = config.Name,
                    Value = config.IsSensitive ? null : config.Value,
                    ReadOnly = config.IsReadOnly,
                    ConfigSource = config.Source,
                    IsSensitive = config.IsSensitive,
                }
            );
        }
    }

    /// <summary>Tracks the topics that this request creates, which are not in the image yet, for collisions and totals.</summary>
    private sealed class CreatedTopics(PolicyJudge judge)
    {
        private readonly SortedDictionary<string, string> byUnifiedName = new(StringComparer.Ordinal);
        private readonly SortedSet<string> names = new(StringComparer.OrdinalIgnoreCase);
        private HashSet<string>? existingNames;

        internal PolicyJudge Judge => judge;

        internal void Add(string name)
        {
            names.Add(name);
            if (TopicNames.HasCollisionCharacters(name))
                byUnifiedName[TopicNames.Unify(name)] = name;
        }

        internal string? Colliding(string name) => byUnifiedName.GetValueOrDefault(TopicNames.Unify(name));

        // The existing topics are read once for a request, not for each of its topics.
        internal string? IgnoringCase(string name, IEnumerable<string> existing)
        {
            existingNames ??= new HashSet<string>(existing, StringComparer.OrdinalIgnoreCase);
            return names.TryGetValue(name, out string? known) || existingNames.TryGetValue(name, out known) ? known : null;
        }
    }
}
