using Moldau.Streams.Contract;
using Moldau.Streams.Topologies;

namespace Moldau.Streams.Tasks;

/// <summary>
/// Checks that the serializers write the keys of the stores as they did before, and not with the id of a new schema, for example. State
/// from before this check may have had such keys for a long time, so its task goes on and reports them.
/// </summary>
internal sealed class StoredKeys
{
    // Committed while the task goes on with such keys.
    private const string ToleratedKey = "o:";

    private readonly TaskContext task;
    private readonly Step[] steps;
    private readonly bool isTolerated;
    private List<string>? changes;

    public StoredKeys(TaskContext task, IEnumerable<Step> steps, TaskStart start)
    {
        (this.task, this.steps) = (task, [.. steps]);
        isTolerated =
            task.Memory.Note(ToleratedKey, () => isTolerated && changes is not [] ? 0 : null) is not null
            || start.Committed.Any(each => !task.Memory.Of(each.Partition.Topic).Entries.ContainsKey(StateCheck.WholeTypes));
    }

    public IEnumerable<string> Problems => changes ?? [];

    /// <summary>Reads one key of each store at the first call, where a task can wait for a schema.</summary>
    /// <exception cref="TopologyException">A key is now written with other bytes.</exception>
    public void Verify()
    {
        if (changes is not null)
            return;
        List<string> found =
        [
            .. from step in steps
            from store in step.Stores
            let key = task.FindChangedKey(store)
            where key is not null
            select $"'{store.Name}' has the key {key}, which its serializer now writes with other bytes, so equal keys do not meet: undo the change "
                + $"of the schema or the serializer, or call {step.Graph.Versions.CallsFor([step.StateName!])} to rebuild it, or Forget(\"{step.StateName}\") to go on",
        ];
        changes = isTolerated || found.Count == 0 ? found : throw new TopologyException(found[0]) { StopsTask = true };
    }
}
