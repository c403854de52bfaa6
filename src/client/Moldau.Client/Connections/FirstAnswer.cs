using Moldau.Client.Waiting;
using Moldau.Runtime;

namespace Moldau.Client.Connections;

/// <summary>
/// Opens a connection to a host with several addresses. While a server accepts the connection but does not answer, others are tried too,
/// and the first that answers is used.
/// </summary>
internal static class FirstAnswer
{
    private const int OthersMax = 3;

    /// <param name="connect">Opens a connection to the next address.</param>
    /// <param name="begin">Exchanges the first requests.</param>
    /// <param name="scheduler">The scheduler.</param>
    /// <param name="others">How many further connections may be opened.</param>
    public static async Task<KafkaConnection> OfAsync(
        Func<Task<IConnection>> connect,
        Func<IConnection, Task<KafkaConnection>> begin,
        IScheduler scheduler,
        int others = OthersMax
    )
    {
        IConnection connection = await connect();
        Task<KafkaConnection> opening = begin(connection);
        if (!connection.HasOtherAddresses || others == 0 || !await IsSlowAsync(opening, scheduler))
            return await opening;
        connection.MarkSilent();
        Task<KafkaConnection> other = OfAsync(connect, begin, scheduler, others - 1);
        KafkaConnection first = await Race.FirstSuccess(opening, other);
        foreach (Task<KafkaConnection> each in new[] { opening, other })
            _ = scheduler.Start("slower address", () => CloseUnlessAsync(first, each));
        return first;
    }

    private static async Task<bool> IsSlowAsync(Task<KafkaConnection> opening, IScheduler scheduler)
    {
        using var over = new CancellationTokenSource(Limits.SlowResponse, scheduler.Time);
        await ((Task)opening)
            .OrCancelled(over.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        return !opening.IsCompleted;
    }

    private static async Task CloseUnlessAsync(KafkaConnection used, Task<KafkaConnection> opening)
    {
        try
        {
            if (await opening is { } opened && opened != used)
                await opened.DisposeAsync();
        }
        catch (Exception e) when (e is KafkaException or IOException or OperationCanceledException)
        {
            // The address is still silent.
        }
    }
}
