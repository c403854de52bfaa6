using System.Text.Json;
using Moldau.Client.Groups;
using Moldau.Connect.Hosting.Storage;

namespace Moldau.Connect.Hosting.Group;

/// <summary>Assigns connectors and tasks through the user data of a classic consumer group. No member gets a partition.</summary>
/// <param name="configs">The config topic, which the group's leader reads to its end.</param>
/// <param name="describe">Returns this worker when it joins.</param>
/// <param name="assigned">Takes the result of a rebalance.</param>
internal sealed class JobAssignor(FollowedTopic<ConfigState> configs, Func<Member> describe, Action<Assignment> assigned)
    : IStatefulAssignor
{
    /// <inheritdoc/>
    public string Name => "moldau-connect";

    /// <summary>Gets true, so that the member's heartbeats go on during a rebalance, as its jobs do.</summary>
    public bool IsCooperative => true;

    /// <inheritdoc/>
    public ReadOnlyMemory<byte> GetUserData() => JsonSerializer.SerializeToUtf8Bytes(describe(), GroupJson.Default.Member);

    /// <inheritdoc/>
    public async ValueTask<IReadOnlyDictionary<string, MemberAssignment>> AssignAsync(
        IReadOnlyDictionary<string, int> partitions,
        IReadOnlyList<GroupMember> members,
        CancellationToken cancellation
    )
    {
        ConfigState config = await configs.ReadAsync(cancellation);
        // A worker that has missed a generation loses the jobs that another one has got since.
        GroupMember[] ordered =
        [
            .. members.OrderByDescending(static each => each.Generation).ThenBy(static each => each.Id, StringComparer.Ordinal),
        ];
        Member[] workers = [.. ordered.Select(static each => JsonSerializer.Deserialize(each.UserData.Span, GroupJson.Default.Member)!)];
        (List<JobId>[] jobs, List<JobId> moving) = JobPlan.Of(
            workers,
            [.. config.Connectors.SelectMany(static entry => entry.Jobs)],
            (worker, job) => Has(worker, config.Find(job.Connector)!.Config!.GetValueOrDefault("connector.class", "").Trim())
        );
        Assignment result = new(
            Math.Max(ordered[0].Generation, 0) + 1,
            config.Revision,
            [.. workers.Select((worker, index) => new Member(worker.Id, worker.Url, jobs[index]))],
            moving,
            Self: 0
        );
        return ordered
            .Index()
            .ToDictionary(
                static each => each.Item.Id,
                each => new MemberAssignment(
                    [],
                    JsonSerializer.SerializeToUtf8Bytes(result with { Self = each.Index }, GroupJson.Default.Assignment)
                )
            );
    }

    /// <inheritdoc/>
    public void OnAssigned(MemberAssignment assignment) =>
        assigned(JsonSerializer.Deserialize(assignment.UserData.Span, GroupJson.Default.Assignment)!);

    private static bool Has(Member worker, string name) =>
        (worker.Classes ?? []).Any(each =>
            each == name || each[(each.LastIndexOf('.') + 1)..] is var simple && (simple == name || simple == name + "Connector")
        );
}
