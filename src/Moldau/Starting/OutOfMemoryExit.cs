using Moldau.Broker;

namespace Moldau.Starting;

/// <summary>
/// Ends the process when a failed allocation has ended a loop, a timer or a task that nobody awaits: its work would be left undone. The
/// log then says what holds the heap, and how much is needed. Thread-safe.
/// </summary>
internal sealed class OutOfMemoryExit : IDisposable
{
    private const int ReserveBytes = 1 << 20,
        Attempts = 20;

    private readonly Lock gate = new();
    private byte[]? reserve = GC.AllocateUninitializedArray<byte>(ReserveBytes);

    /// <summary>Begins to watch the process.</summary>
    public OutOfMemoryExit()
    {
        TaskScheduler.UnobservedTaskException += Unobserved;
        AppDomain.CurrentDomain.UnhandledException += Unhandled;
    }

    /// <summary>Gets or sets the node that logs a failure of the process as a whole.</summary>
    public BrokerNode? Node { get; set; }

    /// <summary>Ends the process if an exception is a failed allocation.</summary>
    public void Check(BrokerNode? node, Exception? failure)
    {
        // A type initializer wraps the failed allocation in another exception.
        if (failure?.GetBaseException() is not OutOfMemoryException shortage || node is null)
            return;
        lock (gate)
        {
            GC.KeepAlive(reserve);
            reserve = null;
            for (int i = 0; i < Attempts && !TryLog(node, shortage); i++) { }

            Environment.Exit((int)NodeExit.Failed);
        }
    }

    public void Dispose()
    {
        TaskScheduler.UnobservedTaskException -= Unobserved;
        AppDomain.CurrentDomain.UnhandledException -= Unhandled;
    }

    // Other threads may take the memory of the reserve.
    private static bool TryLog(BrokerNode node, Exception failure)
    {
        try
        {
            node.LogFailure(failure);
            return true;
        }
        catch (OutOfMemoryException)
        {
            return false;
        }
    }

    private void Unobserved(object? sender, UnobservedTaskExceptionEventArgs args) => Check(Node, args.Exception.InnerException);

    private void Unhandled(object? sender, UnhandledExceptionEventArgs args) => Check(Node, args.ExceptionObject as Exception);
}
