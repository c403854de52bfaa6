using Moldau.Client.EntityFrameworkCore.Tables;

namespace Moldau.Client.EntityFrameworkCore.Sending;

/// <summary>
/// Switches a relay between its transactional id and a spare one. Kafka cannot end a transaction while one of its partitions is offline,
/// and begins no other with that id meanwhile, so that all topics would wait.
/// </summary>
/// <remarks>
/// The token of a batch names the only id that may send it, and each session fences that id. Only a session that has fenced the id and has
/// stopped sending may switch, because nobody can then commit the batch with it later. The session ends with the switch
/// (docs/design/consumers.md#outbox).
/// </remarks>
internal sealed class SpareId(OutboxParts parts, RelayLease lease, LeaseKeeper keeper, CancellationToken cancellation)
{
    private readonly KafkaOutboxRelay relay = lease.Row;

    /// <summary>Returns the transactional id that may send a batch. No relay id has a colon.</summary>
    public static string TransactionalIdOf(string relayId, Guid token) =>
        ProgressTopic.NameOf(relayId) + (BatchToken.IsSpare(token) ? ":spare" : "");

    /// <summary>Switches if the current id cannot begin a transaction while the other id can, and returns whether it has.</summary>
    /// <exception cref="LeaseLostException">The lease has ended.</exception>
    public async Task<bool> TryLeaveBlockedAsync()
    {
        // A relay that has lost its lease must not fence its successor.
        await lease.RenewAsync(cancellation);
        if (!await keeper.RunAsync("the end of a blocked transaction", IsBlockedAsync))
            return false;
        string blocked = TransactionalIdOf(relay.RelayId, relay.Token);
        await SwitchAsync();
        parts.Logger.TransactionBlocked(parts.Database.Name, blocked, TransactionalIdOf(relay.RelayId, relay.Token));
        return true;
    }

    /// <summary>Waits until the first id can begin transactions again.</summary>
    public async Task WaitForFirstAsync(CancellationToken over)
    {
        while (true)
        {
            try
            {
                await FenceAsync(BatchToken.Plain(relay.Token), over);
                return;
            }
            catch (KafkaException)
            {
                // Its transaction still waits for the partition.
                await Task.Delay(parts.Options.LeaseTime / 2, parts.Time, over);
            }
        }
    }

    /// <exception cref="LeaseLostException">The lease has ended.</exception>
    public async Task SwitchAsync()
    {
        Guid token = BatchToken.Switched(relay.Token);
        Guid previous = BatchToken.Like(token, relay.PreviousToken);
        await lease.WriteAsync(
            set => set.SetProperty(row => row.Token, token).SetProperty(row => row.PreviousToken, previous),
            null,
            cancellation
        );
        (relay.Token, relay.PreviousToken) = (token, previous);
    }

    private async Task<bool> IsBlockedAsync(CancellationToken token)
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(token);
        Task current = FenceAsync(relay.Token, over.Token);
        try
        {
            if (await EndsSoonAsync())
                return false;
            await FenceAsync(BatchToken.Switched(relay.Token), token);
            return !await EndsSoonAsync();
        }
        finally
        {
            over.Cancel();
            await current.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        async Task<bool> EndsSoonAsync()
        {
            await current.WaitAsync(parts.Options.LeaseTime / 8, parts.Time, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return current.IsCompletedSuccessfully;
        }
    }

    private async Task FenceAsync(Guid token, CancellationToken over)
    {
        await using var sender = new BatchSender(parts, relay.RelayId, token);
        await sender.FenceAsync(over);
    }
}

/// <summary>The exception for a batch that cannot commit while a partition of it, or of the batch before it, takes no writes.</summary>
internal sealed class BatchBlockedException(string message) : Exception(message);
