using System.Text.Json.Nodes;
using Moldau.Protocol;

namespace Moldau.Compat.Sequences;

/// <summary>
/// Threads of an application that join its group, send heartbeats, commit and leave, some with wrong epochs, ids or tasks. Their topology has a
/// part with state, whose changelog topic exists, and one without.
/// </summary>
/// <remarks>
/// Among equally loaded processes or threads Apache Kafka chooses by a hash table and a heap. Moldau makes the same choice if there are at most
/// two, and the hashes of their ids are in the order of the ids. So there are two processes with two threads each.
/// </remarks>
internal sealed class StreamsGroupSequence(Random random, string group)
{
    private const int Steps = 40,
        Members = 4,
        Static = 3;

    public IEnumerable<SequenceStep> Create()
    {
        yield return SequenceStep.FindCoordinator(ofTransactions: false, group);
        for (int i = 0; i < Steps; i++)
        {
            int member = random.Next(Members),
                choice = random.Next(100);
            yield return choice switch
            {
                < 68 => Heartbeat(member, DrawMistakes(member)),
                < 75 => Leave(member),
                < 84 => Commit(member),
                < 97 => new SequenceStep(ApiKey.StreamsGroupDescribe, _ => new JsonObject { ["groupIds"] = new JsonArray(group) }),
                < 99 => new SequenceStep(ApiKey.DescribeGroups, _ => new JsonObject { ["groups"] = new JsonArray(group) }),
                _ => new SequenceStep(ApiKey.DeleteGroups, _ => new JsonObject { ["groupsNames"] = new JsonArray(group) }),
            };

            // Clients say at once what they have given up. Otherwise many tasks would return to a member that is still revoking them.
            if (choice < 34)
                yield return Heartbeat(member, new Mistakes());
        }
    }

    /// <summary>
    /// Returns an id that Java puts into the bucket with the number of the member, in a table of 16: the same letter twice adds a multiple of 32
    /// to the hash, which stays below 65,536.
    /// </summary>
    private static string Member(NodeMemory memory, int index) =>
        $"{index}{new string((char)('A' + memory.Number($"life {index}", 0)), 2)}";

    private static string? Instance(int index) => index == Static ? "instance" : null;

    private static JsonObject Topology(bool isOther) =>
        new()
        {
            ["epoch"] = 1,
            ["subtopologies"] = new JsonArray(
                new JsonObject
                {
                    ["subtopologyId"] = "0",
                    ["sourceTopics"] = new JsonArray(isOther ? "seq-b" : "seq-a"),
                    ["stateChangelogTopics"] = new JsonArray(new JsonObject { ["name"] = "seq-a-changelog" }),
                },
                new JsonObject { ["subtopologyId"] = "1", ["sourceTopics"] = new JsonArray("seq-b") }
            ),
        };

    /// <summary>Returns what is added to the epoch of a member: mostly nothing.</summary>
    private int Slip() =>
        random.Next(20) switch
        {
            0 => 1,
            1 => -1,
            _ => 0,
        };

    // What leads to a known difference is rare, since it ends the sequence.
    private Mistakes DrawMistakes(int member) =>
        new()
        {
            Slip = Slip(),
            IsRejoining = random.Next(member == Static ? 500 : 20) == 0,
            HasOtherTopology = random.Next(25) == 0,
            HasWrongTask = random.Next(30) == 0,
            OmitsTasks = random.Next(3) == 0,
            ForgetsEndpoints = random.Next(4) == 0,
            WantsShutdown = random.Next(60) == 0,
            AppliesToFirst = random.Next(5) == 0,
        };

    private SequenceStep Heartbeat(int member, Mistakes mistakes) =>
        new(ApiKey.StreamsGroupHeartbeat, memory => HeartbeatBody(memory, member, mistakes))
        {
            Follow = (memory, answer) => FollowHeartbeat(memory, answer, member),
        };

    private JsonObject HeartbeatBody(NodeMemory memory, int member, Mistakes mistakes)
    {
        long epoch = mistakes.IsRejoining ? 0 : Math.Max(0, memory.Number($"epoch {member}", 0) + mistakes.Slip);
        bool applies = mistakes.AppliesToFirst || memory["exists"] is not null;
        var body = new JsonObject
        {
            ["groupId"] = group,
            ["memberId"] = Member(memory, member),
            ["memberEpoch"] = epoch,
            ["instanceId"] = Instance(member),
            ["endpointInformationEpoch"] = mistakes.ForgetsEndpoints ? -1 : memory.Number($"endpoints {member}", -1),
            ["shutdownApplication"] = mistakes.WantsShutdown && applies,
        };
        if (epoch == 0)
        {
            body["rebalanceTimeoutMs"] = 60_000;
            body["topology"] = Topology(mistakes.HasOtherTopology && applies);
            // The hashes of p0 and p1 are 3,520 and 3,521: in this order in a table of any size.
            body["processId"] = $"p{member / 2}";
            body["clientTags"] = new JsonArray();
            if (member % 2 == 0)
                body["userEndpoint"] = new JsonObject { ["host"] = "host", ["port"] = 7000 + member };
        }

        foreach (string role in (string[])["activeTasks", "standbyTasks", "warmupTasks"])
        {
            body[role] =
                epoch == 0 ? new JsonArray()
                : mistakes.HasWrongTask && role == "activeTasks"
                    ? new JsonArray(new JsonObject { ["subtopologyId"] = "0", ["partitions"] = new JsonArray(9) })
                : !mistakes.OmitsTasks || mistakes.HasWrongTask ? memory[$"{role} {member}"] ?? new JsonArray()
                : null;
        }

        return body;
    }

    private static void FollowHeartbeat(NodeMemory memory, JsonNode answer, int member)
    {
        var error = (ErrorCode)(short)(long)answer["errorCode"]!;
        if (error == ErrorCode.None)
        {
            memory["exists"] = true;
            memory[$"epoch {member}"] = answer["memberEpoch"];
            memory[$"endpoints {member}"] = answer["endpointInformationEpoch"];
            if (answer["activeTasks"] is null)
                return;
            foreach (string role in (string[])["activeTasks", "standbyTasks", "warmupTasks"])
                memory[$"{role} {member}"] = answer[role];
        }
        else if (
            error is ErrorCode.UnknownMemberId or ErrorCode.GroupIdNotFound
            || (error == ErrorCode.FencedMemberEpoch && member != Static)
        )
            Forget(memory, member);
    }

    private static void Forget(NodeMemory memory, int member)
    {
        memory[$"epoch {member}"] = 0;
        memory[$"endpoints {member}"] = null;
        foreach (string role in (string[])["activeTasks", "standbyTasks", "warmupTasks"])
            memory[$"{role} {member}"] = null;
    }

    private SequenceStep Leave(int member)
    {
        int epoch = Instance(member) is not null && random.Next(2) == 0 ? -2 : -1;
        return new SequenceStep(ApiKey.StreamsGroupHeartbeat, memory => new JsonObject
        {
            ["groupId"] = group,
            ["memberId"] = Member(memory, member),
            ["memberEpoch"] = epoch,
            ["instanceId"] = Instance(member),
        })
        {
            Follow = (memory, answer) =>
            {
                Forget(memory, member);
                if ((long)answer["errorCode"]! == 0)
                    memory[$"life {member}"] = memory.Number($"life {member}", 0) + 1;
            },
        };
    }

    private SequenceStep Commit(int member)
    {
        (int slip, int partition, int offset, bool isAnonymous) = (Slip(), random.Next(3), random.Next(100), random.Next(6) == 0);
        return new SequenceStep(ApiKey.OffsetCommit, memory => new JsonObject
        {
            ["groupId"] = group,
            ["memberId"] = isAnonymous ? "" : Member(memory, member),
            ["generationIdOrMemberEpoch"] = isAnonymous ? -1 : memory.Number($"epoch {member}", 0) + slip,
            ["topics"] = memory.Offset(partition, offset),
        });
    }

    /// <summary>Represents how a heartbeat departs from a complete and correct one.</summary>
    private sealed record Mistakes
    {
        public int Slip { get; init; }

        public bool IsRejoining { get; init; }

        public bool HasOtherTopology { get; init; }

        public bool HasWrongTask { get; init; }

        public bool OmitsTasks { get; init; }

        public bool ForgetsEndpoints { get; init; }

        public bool WantsShutdown { get; init; }

        /// <summary>Gets whether another topology and a shutdown are also sent in the heartbeat that creates the group.</summary>
        public bool AppliesToFirst { get; init; }
    }
}
