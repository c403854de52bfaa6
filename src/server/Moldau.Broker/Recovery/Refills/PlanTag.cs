using Moldau.Broker.Backups.Restoring;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Recovery.Refills;

/// <summary>
/// Carries the <see cref="RestorePlan"/> for a topic to a command, in a tagged field of DescribeCluster
/// (docs/design/object-storage.md#restore).
/// </summary>
internal static class PlanTag
{
    /// <summary>Creates a request with the name and the setting that CreateTopics would get.</summary>
    public static DescribeClusterRequest Ask(string name, string wanted) => new() { RestorePlan = new(name, wanted) };

    /// <summary>Returns the question in a request; null if it has none.</summary>
    public static (string Name, string Wanted)? QuestionOf(DescribeClusterRequest request) =>
        request.RestorePlan is { } question ? (question.Name, question.Wanted) : null;

    /// <summary>Adds a plan to a response.</summary>
    public static void Answer(DescribeClusterResponse response, RestorePlan plan) =>
        response.RestorePlan = new(
            plan.ClusterId,
            plan.Chosen,
            plan.Result,
            plan.CompleteAtMs,
            plan.PointMs,
            plan.TopicId,
            [.. plan.Shortfalls.Select(Write)],
            plan.Notes
        );

    /// <summary>Returns the plan in a response; null if the broker has refused it, keeps no backup, or is of an earlier release.</summary>
    /// <exception cref="WireFormatException">The field is malformed.</exception>
    public static RestorePlan? PlanOf(DescribeClusterResponse response)
    {
        if (response.RestorePlan is not { } answer)
            return response.HasRestorePlanTag ? throw new WireFormatException("DescribeClusterResponse.RestorePlan", "malformed", 0) : null;
        return new RestorePlan(answer.ClusterId, answer.Chosen, answer.Result, answer.CompleteAtMs)
        {
            PointMs = answer.PointMs,
            TopicId = answer.TopicId,
            Shortfalls = [.. answer.Shortfalls.Select(Read)],
            Notes = answer.Notes,
        };
    }

    private static RestoreShortfall Write(Shortfall each) =>
        new((sbyte)each.Kind, each.Topic, each.Text, each.TopicId, each.Partition, each.From, each.To ?? -1, each.IsAccepted);

    private static Shortfall Read(RestoreShortfall each) =>
        new((ShortfallKind)each.Kind, each.Topic, each.Text)
        {
            TopicId = each.TopicId,
            Partition = each.Partition,
            From = each.From,
            To = each.To >= 0 ? each.To : null,
            IsAccepted = each.IsAccepted,
        };
}
