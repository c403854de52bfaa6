using Moldau.Broker;
using Moldau.Broker.Handlers;
using Moldau.Broker.Node.Parts;
using Moldau.Storage;
using Moldau.Storage.Integrity;

namespace Moldau.Simulation.Tests.Lies;

/// <summary>Changes a started broker so that its fetch sessions miss wake-ups.</summary>
internal static class SessionLies
{
    /// <summary>Ends the subscriptions of idle partitions, so that no change reaches their sessions.</summary>
    public static void LoseSubscriptions(BrokerNode node) =>
        node.Part<PartitionsPart>().IdleTargets.Collected += static (session, _) =>
        {
            foreach (FetchTarget target in session.Targets.Where(static each => each.IsIdle))
                target.Unsubscribe();
        };

    /// <summary>Keeps the logs from reporting a new start.</summary>
    public static void HideLogStarts(BrokerNode node)
    {
        LogStore store = node.Part<StoragePart>().Store;
        store.Listener = new ListenerWithoutStarts(store.Listener);
    }

    private sealed class ListenerWithoutStarts(ILogListener inner) : ILogListener
    {
        public void Appended(PartitionLog log) => inner.Appended(log);

        public void Flushed(PartitionLog log) => inner.Flushed(log);

        public void RoomChanged(LogDirectory directory) => inner.RoomChanged(directory);

        public void Blocked(LogDirectory directory) => inner.Blocked(directory);

        public void Damaged(PartitionLog log) => inner.Damaged(log);

        public void FileDamaged(DamagedFile file) => inner.FileDamaged(file);

        public void Failed(LogDirectory directory, Exception cause) => inner.Failed(directory, cause);
    }
}
