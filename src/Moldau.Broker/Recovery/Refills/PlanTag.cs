using Moldau.Broker.Backups.Restoring;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Recovery.Refills;

/// <summary>Carries the <see cref="RestorePlan"/> for a topic to a command, in a tagged field of DescribeCluster (docs/adr/0051).</summary>
internal static class PlanTag
{
    private static readonly OwnField Field = OwnTags.DescribeCluster.RestorePlan;

    /// <summary>Creates a request with the name and the setting that CreateTopics would get.</summary>
    public static DescribeClusterRequest Ask(string name, string wanted)
    {
        using var writer = new WireWriter();
        writer.WriteString(name, compact: true);
        writer.WriteString(wanted, compact: true);
        return new DescribeClusterRequest { UnknownTags = [Field.With(writer.ToArray())] };
    }

    /// <summary>Returns the question in a request; null if it has none that can be read. Further bytes are for later releases.</summary>
    public static (string Name, string Wanted)? QuestionOf(DescribeClusterRequest request)
    {
        if (Field.In(request.UnknownTags) is not { } data)
            return null;
        try
        {
            var reader = new WireReader(data);
            return (reader.ReadString(compact: true), reader.ReadString(compact: true));
        }
        catch (WireFormatException)
        {
            return null;
        }
    }

    /// <summary>Adds a plan to a response.</summary>
    public static void Answer(DescribeClusterResponse response, RestorePlan plan)
    {
        using var writer = new WireWriter();
        foreach (string text in (string[])[plan.ClusterId, plan.Chosen, plan.Result])
            writer.WriteString(text, compact: true);
        writer.WriteVarlong(plan.CompleteAtMs);
        writer.WriteVarlong(plan.PointMs);
        writer.WriteUuid(plan.TopicId);
        writer.WriteCount(plan.Shortfalls.Count, compact: true);
        foreach (Shortfall each in plan.Shortfalls)
        {
            writer.WriteInt8((sbyte)each.Kind);
            writer.WriteString(each.Topic, compact: true);
            writer.WriteString(each.Text, compact: true);
            writer.WriteUuid(each.TopicId);
            writer.WriteVarint(each.Partition);
            writer.WriteVarlong(each.From);
            writer.WriteVarlong(each.To ?? -1);
            writer.WriteBool(each.IsAccepted);
        }

        writer.WriteCount(plan.Notes.Count, compact: true);
        foreach (string note in plan.Notes)
            writer.WriteString(note, compact: true);
        response.UnknownTags = [Field.With(writer.ToArray())];
    }

    /// <summary>Returns the plan in a response; null if the broker has refused it, keeps no backup, or is of an earlier release.</summary>
    /// <exception cref="WireFormatException">The field is malformed.</exception>
    public static RestorePlan? PlanOf(DescribeClusterResponse response)
    {
        if (Field.In(response.UnknownTags) is not { } data)
            return null;
        var r = new WireReader(data);
        var plan = new RestorePlan(r.ReadString(compact: true), r.ReadString(compact: true), r.ReadString(compact: true), r.ReadVarlong())
        {
            PointMs = r.ReadVarlong(),
            TopicId = r.ReadUuid(),
        };
        List<Shortfall> shortfalls = [];
        List<string> notes = [];
        for (int count = r.ReadCount(compact: true); count > 0; count--)
        {
            shortfalls.Add(
                new Shortfall((ShortfallKind)r.ReadInt8(), r.ReadString(compact: true), r.ReadString(compact: true))
                {
                    TopicId = r.ReadUuid(),
                    Partition = r.ReadVarint(),
                    From = r.ReadVarlong(),
                    To = r.ReadVarlong() is >= 0 and var to ? to : null,
                    IsAccepted = r.ReadBool(),
                }
            );
        }

        for (int count = r.ReadCount(compact: true); count > 0; count--)
            notes.Add(r.ReadString(compact: true));
        return plan with { Shortfalls = shortfalls, Notes = notes };
    }
}
