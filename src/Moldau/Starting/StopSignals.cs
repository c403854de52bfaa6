using System.Runtime.InteropServices;

namespace Moldau.Starting;

/// <summary>
/// Handles SIGINT, SIGTERM and SIGHUP. The first signal requests a stop; a second SIGINT or SIGTERM ends the process at once. A second
/// SIGHUP does not, because
/// a closing terminal may send two. Under nohup SIGHUP stays ignored.
/// </summary>
internal sealed class StopSignals : IDisposable
{
    private readonly TaskCompletionSource<PosixSignal> first = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly PosixSignalRegistration[] registrations;
    private readonly CancellationTokenSource source = new();

    public StopSignals() =>
        registrations = [
            .. new[] { PosixSignal.SIGINT, PosixSignal.SIGTERM, PosixSignal.SIGHUP }.Select(signal =>
                PosixSignalRegistration.Create(signal, Handle)
            ),
        ];

    /// <summary>Gets a task that completes with the first signal.</summary>
    public Task<PosixSignal> First => first.Task;

    /// <summary>Gets a token that is cancelled by the first signal.</summary>
    public CancellationToken Token => source.Token;

    /// <summary>Requests a stop as a first SIGTERM does.</summary>
    public void Request()
    {
        if (first.TrySetResult(PosixSignal.SIGTERM))
            source.Cancel();
    }

    public void Dispose()
    {
        foreach (PosixSignalRegistration registration in registrations)
            registration.Dispose();
        source.Dispose();
    }

    private void Handle(PosixSignalContext context)
    {
        context.Cancel = true;
        if (first.TrySetResult(context.Signal))
            source.Cancel();
        else if (context.Signal != PosixSignal.SIGHUP)
            Environment.Exit(context.Signal == PosixSignal.SIGINT ? ExitCode.Interrupted : ExitCode.Terminated);
    }
}
