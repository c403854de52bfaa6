using Moldau.Streams.Contract;
using Moldau.Streams.Topologies;

namespace Moldau.Streams.Tasks;

/// <summary>One step of the topology in one task: what its operator needs to connect itself and to report.</summary>
internal sealed class Node(TaskContext task, string name)
{
    public TaskContext Task => task;

    public string Name => name;

    public Outlet<T> Outlet<T>(Port<T> port) => task.Outlet(port);

    public void Listen<T>(Port<T> port, Action<T> receive) => Outlet(port).Add(receive, name);

    public void Report(IncidentKind kind) => task.Report(kind, name);
}
