using Moldau.Client;
using Moldau.Runtime;

namespace Moldau.Mirroring.Service.Coordinating;

/// <summary>
/// Lends a client of a source to one caller at a time. Each job of the coordinator has its own, so that a slow or throttled job delays no
/// other. Thread-safe.
/// </summary>
#pragma warning disable CA1001 // The semaphore has no wait handle.
internal sealed class SharedSource(MirrorHost host, Mirror mirror, CancellationToken stopping)
#pragma warning restore CA1001
{
    private readonly SemaphoreSlim turn = new(1);

    public SourceClient Client { get; } = new(host, mirror);

    /// <summary>Runs work with the source. The token is cancelled when the definition changes.</summary>
    /// <exception cref="KafkaException">The source cannot be used, or the work has failed.</exception>
    public async Task<T> UseAsync<T>(Func<KafkaClient, CancellationToken, Task<T>> work)
    {
        using SemaphoreHold held = await SemaphoreHold.TakeAsync(turn, CancellationToken.None);
        try
        {
            stopping.ThrowIfCancellationRequested();
            T result = await work(await Client.GetAsync(stopping), stopping);
            Client.Worked();
            return result;
        }
        catch (Exception failure) when (SourceClient.IsFailure(failure))
        {
            if (Client.IsSpentBy(failure))
                await Client.DisposeAsync();
            if (failure is KafkaException)
                throw;
            throw MirrorException.Invalid($"the source is not understood: {failure.Message}");
        }
    }

    /// <summary>Waits for the work in progress.</summary>
    public async Task SettleAsync()
    {
        await turn.WaitAsync(CancellationToken.None);
        turn.Release();
    }

    /// <summary>Closes the client, after the token was cancelled.</summary>
    public async Task CloseAsync()
    {
        await SettleAsync();
        await Client.DisposeAsync();
    }
}
