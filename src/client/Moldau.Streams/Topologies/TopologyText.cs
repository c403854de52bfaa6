using System.Text;
using Moldau.Streams.Stores;

namespace Moldau.Streams.Topologies;

/// <summary>Describes a topology for people. Names have only the characters of topics, so none needs escaping.</summary>
internal static class TopologyText
{
    public static string Describe(IReadOnlyList<TaskPlan> plans, Graph graph)
    {
        var text = new StringBuilder();
        foreach (TaskPlan plan in plans)
        {
            text.Append($"sub-topology {plan.Description.Id}\n");
            foreach (Step step in plan.Steps)
            {
                text.Append($"  {step.Name}");
                if (step.Inputs.Count > 0)
                    text.Append($" <- {string.Join(", ", step.Inputs.Select(static input => input.Name))}");
                text.Append('\n');
                foreach (Step table in step.Reads)
                    text.Append($"    reads {table.Name}\n");
                foreach (StoreDefinition store in step.GlobalReads)
                    text.Append($"    reads global table {store.Name}\n");
                foreach (StoreDefinition store in step.Stores)
                    text.Append($"    store {store.Name} ({store.Shape}), changelog {store.Topic}\n");
            }

            foreach (IReadOnlyList<string> group in plan.Description.CopartitionGroups)
                text.Append($"  partitioned alike: {string.Join(", ", group)}\n");
        }

        foreach (StoreDefinition store in graph.GlobalStores)
            text.Append($"global table {store.Name} <- {store.Topic}\n");
        return text.ToString();
    }

    public static string Draw(IReadOnlyList<TaskPlan> plans, Graph graph)
    {
        var text = new StringBuilder("flowchart TD\n");
        List<string> topics =
        [
            .. graph
                .Steps.Select(static step => step.SourceTopic ?? step.SinkTopic)
                .OfType<string>()
                .Union(graph.GlobalStores.Select(static store => store.Topic)),
        ];
        List<StoreDefinition> stores = [.. graph.Steps.SelectMany(static step => step.Stores), .. graph.GlobalStores];
        foreach ((int index, string topic) in topics.Index())
            text.Append($"  t{index}[/\"{topic}\"/]\n");
        foreach (TaskPlan plan in plans)
        {
            text.Append($"  subgraph g{plan.Description.Id}[\"sub-topology {plan.Description.Id}\"]\n");
            foreach (Step step in plan.Steps)
            {
                text.Append($"    n{step.Id}[\"{step.Name}\"]\n");
                foreach (StoreDefinition store in step.Stores)
                    text.Append($"    n{step.Id} --- s{stores.IndexOf(store)}[(\"{store.Name}\")]\n");
            }

            text.Append("  end\n");
        }

        foreach (StoreDefinition store in graph.GlobalStores)
            text.Append($"  t{topics.IndexOf(store.Topic)} --> s{stores.IndexOf(store)}[(\"{store.Name}\")]\n");
        return text.AppendJoin("", graph.Steps.SelectMany(step => Arrows(step, topics, stores)).Select(static arrow => $"  {arrow}\n"))
            .ToString();
    }

    private static IEnumerable<string> Arrows(Step step, List<string> topics, List<StoreDefinition> stores)
    {
        if (step.SourceTopic is not null)
            yield return $"t{topics.IndexOf(step.SourceTopic)} --> n{step.Id}";
        foreach (Step input in step.Inputs)
            yield return $"n{input.Id} --> n{step.Id}";
        foreach (Step table in step.Reads)
            yield return $"n{table.Id} -.-> n{step.Id}";
        foreach (StoreDefinition store in step.GlobalReads)
            yield return $"s{stores.IndexOf(store)} -.-> n{step.Id}";
        if (step.SinkTopic is not null)
            yield return $"n{step.Id} --> t{topics.IndexOf(step.SinkTopic)}";
    }
}
