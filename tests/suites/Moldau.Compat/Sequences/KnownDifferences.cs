using System.Text.Json.Nodes;
using Moldau.Protocol;

namespace Moldau.Compat.Sequences;

/// <summary>
/// Lists where Moldau's coordinators answer otherwise on purpose. The reasons are in docs/reference/differences-from-kafka.md.
/// </summary>
/// <param name="now">The request whose answers differ.</param>
/// <param name="earlier">The requests of the sequence before it.</param>
internal sealed class KnownDifferences(Exchange now, IReadOnlyList<Exchange> earlier)
{
    /// <summary>From this delivery on, few records come at a time, so that a damaged one is found.</summary>
    private const int IsolatingDelivery = 4;

    /// <summary>The epoch of the member that creates a streams group.</summary>
    private const int FirstStreamsEpoch = 2;

    private const int WrongPartitionsStatus = 2,
        ShutdownStatus = 4;

    private const string EndpointEpoch = "endpointInformationEpoch",
        Endpoints = "partitionsByUserEndpoint",
        ActiveTasks = "activeTasks",
        HeartbeatInterval = "heartbeatIntervalMs";

    private static readonly string[] Roles = [ActiveTasks, "standbyTasks", "warmupTasks"];

    /// <summary>Returns the fields in which the answers may differ without an effect on later ones, so that the sequence goes on.</summary>
    public IEnumerable<string> PassingFields() =>
        IsIntervalShorter() ? PassingFieldsOfApi().Append(HeartbeatInterval) : PassingFieldsOfApi();

    // The interval of Apache Kafka is the upper limit.
    private bool IsIntervalShorter() =>
        (long?)now.Ours[HeartbeatInterval] is > 0 and var ours && ours < (long?)now.Theirs[HeartbeatInterval];

    private IEnumerable<string> PassingFieldsOfApi() =>
        (now.Api, now.OurError, now.TheirError) switch
        {
            // A consumer whose group is gone joins again.
            (ApiKey.ConsumerGroupHeartbeat, ErrorCode.UnknownMemberId, ErrorCode.GroupIdNotFound) when now.MemberEpoch != 0 =>
            [
                "errorCode",
                "errorMessage",
            ],
            // Apache Kafka does not know how much a group has to read before something was acknowledged, and counts below 0 beyond the end.
            (ApiKey.DescribeShareGroupOffsets, _, _) when Has(now.Theirs, "\"lag\":-") && !Has(now.Ours, "\"lag\":-") => ["lag"],
            // Apache Kafka knows the partitions of internal topics from the second heartbeat on.
            (ApiKey.StreamsGroupDescribe, _, _) when Has(now.Theirs, "\"partitions\":0") => ["stateChangelogTopics"],
            (ApiKey.StreamsGroupHeartbeat, ErrorCode.None, ErrorCode.None) => PassingFieldsOfStreamsHeartbeat(),
            _ => [],
        };

    /// <summary>Returns whether the difference is known. From there on the two nodes are in different states, and the sequence ends.</summary>
    /// <param name="agreeWithout">Returns whether the answers are the same apart from some fields and the passing ones.</param>
    public bool Explain(Func<string[], bool> agreeWithout) =>
        now.Api switch
        {
            ApiKey.StreamsGroupHeartbeat => ExplainStreamsHeartbeat(agreeWithout),
            ApiKey.ShareFetch or ApiKey.ShareAcknowledge => ExplainShareSession(agreeWithout),
            _ => (HasMemberLeftMixedGroup() && ExplainDowngrade(agreeWithout))
                || (WasJoinRefused() && ExplainDeletedGroup(agreeWithout))
                || (IsGenerationContinued() && agreeWithout(["generationId"])),
        };

    // A classic group that replaces an empty consumer group counts on from its epoch. Apache Kafka begins with 1.
    private bool IsGenerationContinued() =>
        now.IsAccepted(ApiKey.JoinGroup)
        && (long)now.Theirs["generationId"]! == 1
        && now.IsOursGreater("generationId")
        && earlier.LastOrDefault(static then => then.IsAccepted(ApiKey.ConsumerGroupHeartbeat)) is { MemberEpoch: -1 };

    private bool ExplainDowngrade(Func<string[], bool> agreeWithout) =>
        (now.Api, now.OurError, now.TheirError) switch
        {
            // A member that leaves raises the epoch, also if the group becomes a classic one. Apache Kafka does not count that departure.
            (ApiKey.JoinGroup, ErrorCode.None, ErrorCode.None) => now.IsOursGreater("generationId") && agreeWithout(["generationId"]),
            // The classic member keeps what it had. In Apache Kafka it has its target, and so withholds more from a member that joins.
            (ApiKey.ConsumerGroupHeartbeat, ErrorCode.None, ErrorCode.None) => now.IsOursGreater("memberEpoch")
                && agreeWithout(AssignedCount(now.Ours) > AssignedCount(now.Theirs) ? ["memberEpoch", "assignment"] : ["memberEpoch"]),
            // Members of such a group are in their former epochs until they join again.
            (ApiKey.SyncGroup or ApiKey.Heartbeat, ErrorCode.RebalanceInProgress, ErrorCode.IllegalGeneration) => true,
            _ => false,
        };

    // A refused JoinGroup leaves an empty consumer group as it is. Apache Kafka deletes it: it no longer finds it, and begins a new one.
    private bool ExplainDeletedGroup(Func<string[], bool> agreeWithout) =>
        now.Api switch
        {
            ApiKey.OffsetCommit => HasError(now.Ours, ErrorCode.UnknownMemberId)
                && (HasError(now.Theirs, ErrorCode.IllegalGeneration) || HasError(now.Theirs, ErrorCode.GroupIdNotFound)),
            ApiKey.OffsetFetch => HasError(now.Ours, ErrorCode.UnknownMemberId) && !HasError(now.Theirs, ErrorCode.UnknownMemberId),
            ApiKey.ConsumerGroupDescribe or ApiKey.DeleteGroups => HasError(now.Ours, ErrorCode.None)
                && HasError(now.Theirs, ErrorCode.GroupIdNotFound),
            ApiKey.ConsumerGroupHeartbeat => now.IsAccepted(now.Api) && now.IsOursGreater("memberEpoch") && agreeWithout(["memberEpoch"]),
            _ => false,
        };

    /// <summary>Returns whether a member with the consumer protocol has left after one with the classic protocol has joined.</summary>
    private bool HasMemberLeftMixedGroup() =>
        earlier
            .SkipWhile(static then => !then.IsAccepted(ApiKey.JoinGroup))
            .Any(static then => then.IsAccepted(ApiKey.ConsumerGroupHeartbeat) && then.MemberEpoch == -1);

    /// <summary>Returns whether a member has left, and only refused joins with the classic protocol have followed.</summary>
    private bool WasJoinRefused()
    {
        Exchange[] changes =
        [
            .. earlier.Where(static then => then.Api == ApiKey.JoinGroup || then.IsAccepted(ApiKey.ConsumerGroupHeartbeat)),
        ];
        return changes is [.., { OurError: ErrorCode.UnknownMemberId }]
            && changes.LastOrDefault(static then => then.OurError != ErrorCode.UnknownMemberId) is { MemberEpoch: -1 };
    }

    private bool ExplainShareSession(Func<string[], bool> agreeWithout)
    {
        // Apache Kafka goes on with the former offsets until it writes a state, or until the connections of all members have closed.
        if (WereOffsetsChangedAfterFetch())
            return agreeWithout(["responses", "nodeEndpoints"]);
        if (!now.IsAccepted(ApiKey.ShareFetch))
            return false;

        // How few records come at a time after failed deliveries depends on the batches in which Apache Kafka keeps their states.
        JsonNode[] theirs = [.. Acquired(now.Theirs)];
        return theirs.Any(static records => (long)records["deliveryCount"]! >= IsolatingDelivery)
            && (long?)Acquired(now.Ours).FirstOrDefault()?["firstOffset"] == (long)theirs[0]["firstOffset"]!
            && agreeWithout(["acquiredRecords", "records"]);
    }

    private bool WereOffsetsChangedAfterFetch() =>
        earlier
            .SkipWhile(static then => !then.IsAccepted(ApiKey.ShareFetch))
            .Any(static then => then.IsAccepted(ApiKey.AlterShareGroupOffsets));

    private IEnumerable<string> PassingFieldsOfStreamsHeartbeat()
    {
        // A status has other words.
        yield return "statusDetail";

        // The members learn of an endpoint that has left.
        if (now.IsOursGreater(EndpointEpoch) && earlier.Any(static then => then.IsAccepted(then.Api) && then.MemberEpoch == -1))
        {
            yield return EndpointEpoch;
            if (now.Theirs[Endpoints] is null)
                yield return Endpoints;
        }

        // A member that names a task while the group has none is told again that it has none.
        if (HasStatus(now.Ours, WrongPartitionsStatus) && now.Request[ActiveTasks] is JsonArray { Count: > 0 })
        {
            foreach (string role in Roles.Where(role => now.Theirs[role] is null && now.Ours[role] is JsonArray { Count: 0 }))
                yield return role;
        }

        // A member that has lost a response gets the same tasks again.
        if (now.MemberEpoch > 0 && now.MemberEpoch < (long?)HeartbeatsOfMember().LastOrDefault()?.Ours["memberEpoch"])
        {
            foreach (string role in Roles)
            {
                if (now.Theirs[role] is null && now.Ours[role]?.ToJsonString() == now.Request[role]?.ToJsonString())
                    yield return role;
            }
        }
    }

    private bool ExplainStreamsHeartbeat(Func<string[], bool> agreeWithout) =>
        (now.OurError, now.TheirError) switch
        {
            // A static member that joins again with its own id is accepted, if it has the topology of the group.
            (ErrorCode.None or ErrorCode.InvalidRequest, ErrorCode.UnreleasedInstanceId) => HeartbeatsOfMember().Any(),
            // Apache Kafka fails if a member with an endpoint joins while an internal topic has the wrong number of partitions.
            (ErrorCode.None, ErrorCode.UnknownServerError) => now.Request["userEndpoint"] is not null
                && HasStatus(now.Ours, WrongPartitionsStatus),
            (ErrorCode.None, ErrorCode.None) => ((IsShutdownForgotten() || IsShutdownRepeated()) && agreeWithout(["status"]))
                || (IsEndpointEpochAhead() && agreeWithout([EndpointEpoch]))
                || (AreRevokedTasksBack() && agreeWithout([.. Roles, EndpointEpoch, Endpoints])),
            _ => false,
        };

    // Apache Kafka forgets a request to shut down after the heartbeat that creates the group, or that replaces its only, static member.
    private bool IsShutdownForgotten() =>
        HasStatus(now.Ours, ShutdownStatus)
        && !HasStatus(now.Theirs, ShutdownStatus)
        && earlier.LastOrDefault(static then => HasStatus(then.Theirs, ShutdownStatus)) is { MemberEpoch: 0 } last
        && (CreatesGroup(last) || last.Request["instanceId"] is not null);

    // Apache Kafka goes on with a shutdown for static members that have left for a while, and shuts them down again when they return.
    private bool IsShutdownRepeated() =>
        HasStatus(now.Theirs, ShutdownStatus)
        && !HasStatus(now.Ours, ShutdownStatus)
        && earlier.Any(static then => then is { MemberEpoch: -2, OurError: ErrorCode.None });

    // If the group replaces a classic one that only had offsets, Apache Kafka answers with an epoch of the endpoints that it does not keep.
    private bool IsEndpointEpochAhead() =>
        CreatesGroup(now)
        && earlier.Any(static then => then.Api == ApiKey.OffsetCommit && HasError(then.Theirs, ErrorCode.None))
        && (long)now.Theirs[EndpointEpoch]! == (long)now.Ours[EndpointEpoch]! + 1;

    // A member that has given up a task, and is to have it again, gets it at once. In Apache Kafka it does with the next heartbeat.
    private bool AreRevokedTasksBack()
    {
        HashSet<string>[] given =
        [
            .. HeartbeatsOfMember().Select(static then => then.Theirs[ActiveTasks]).OfType<JsonNode>().Select(Tasks),
        ];
        if (given is not [.., var former, var latest] || now.Ours[ActiveTasks] is not { } active)
            return false;
        HashSet<string> ours = Tasks(active),
            theirs = now.Theirs[ActiveTasks] is { } changed ? Tasks(changed) : latest;
        return ours.IsProperSupersetOf(theirs) && ours.Except(theirs).All(task => former.Contains(task) && !latest.Contains(task));
    }

    private IEnumerable<Exchange> HeartbeatsOfMember() => earlier.Where(then => then.IsAccepted(now.Api) && then.MemberId == now.MemberId);

    private static bool CreatesGroup(Exchange heartbeat) =>
        heartbeat.MemberEpoch == 0 && (long)heartbeat.Theirs["memberEpoch"]! == FirstStreamsEpoch;

    private static HashSet<string> Tasks(JsonNode subtopologies) =>
        [
            .. subtopologies
                .AsArray()
                .SelectMany(static part => part!["partitions"]!.AsArray().Select(partition => $"{part!["subtopologyId"]}_{partition}")),
        ];

    private static int AssignedCount(JsonNode answer) =>
        answer["assignment"]?["topicPartitions"]!.AsArray().Sum(static topic => topic!["partitions"]!.AsArray().Count) ?? 0;

    private static IEnumerable<JsonNode> Acquired(JsonNode answer) =>
        answer["responses"]!
            .AsArray()
            .SelectMany(static topic => topic!["partitions"]!.AsArray())
            .SelectMany(static partition => partition!["acquiredRecords"]!.AsArray())
            .OfType<JsonNode>();

    private static bool HasStatus(JsonNode answer, int code) => Has(answer, $"\"statusCode\":{code}");

    private static bool HasError(JsonNode answer, ErrorCode error) =>
        Has(answer, $"\"errorCode\":{(short)error},") || Has(answer, $"\"errorCode\":{(short)error}" + "}");

    private static bool Has(JsonNode answer, string text) => answer.ToJsonString().Contains(text, StringComparison.Ordinal);
}
