using Moldau.Insight;

namespace Moldau.Broker.Insight;

/// <summary>
/// Keeps the accounts of the clients of a node: of those that are connected, whose number the limits on connections bound, and of the
/// latest that have left. Thread-safe; its lock is taken when a connection begins and ends, not for its requests.
/// </summary>
internal sealed class ClientTable(TimeProvider time)
{
    /// <summary>How long a client is remembered after its last connection. Longer than a transaction may stay open by default.</summary>
    private const long RememberedMs = 60 * 60_000;

    private readonly Lock gate = new();
    private readonly Dictionary<ClientIdentity, LinkedListNode<ClientAccount>> accounts = [];

    // In the order in which they have left. The nodes of connected clients are in no list.
    private readonly LinkedList<ClientAccount> departed = [];

    /// <summary>Gets the time in milliseconds since 1970.</summary>
    public long NowMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Begins to count a connection of a client.</summary>
    public ConnectionUsage Open(ClientIdentity identity, bool isNode)
    {
        lock (gate)
        {
            if (!accounts.TryGetValue(identity, out LinkedListNode<ClientAccount>? place))
                accounts.Add(identity, place = new LinkedListNode<ClientAccount>(new ClientAccount(identity, isNode, NowMs)));
            place.List?.Remove(place);
            return place.Value.Open();
        }
    }

    /// <summary>Ends the counting of a connection. Called once for each.</summary>
    public void Close(ConnectionUsage usage)
    {
        lock (gate)
        {
            if (!usage.Account.Close(usage, NowMs))
                return;
            departed.AddLast(accounts[usage.Account.Identity]);
            if (departed.Count > Limits.DepartedClients)
                ForgetOldest();
        }
    }

    /// <summary>Forgets the clients that have left long ago, and takes a sample of the others.</summary>
    public void Sample()
    {
        lock (gate)
        {
            while (departed.First is { } oldest && NowMs - oldest.Value.LeftMs > RememberedMs)
                ForgetOldest();
        }

        foreach (ClientAccount account in All())
            account.Sample();
    }

    /// <summary>Counts the records of topics that are gone only for the totals of their clients, which makes room for new topics.</summary>
    public void Sweep(Func<string, bool> topicExists)
    {
        foreach (ClientAccount account in All())
            account.Sweep(topicExists);
    }

    /// <summary>Returns all clients, in no particular order.</summary>
    public IReadOnlyList<ClientActivity> Read(int node, RateWindow window) => [.. All().Select(account => account.Read(node, window))];

    /// <summary>Returns the records of applications that have implausible timestamps. Reads only the accounts that have any.</summary>
    public IEnumerable<MisdatedRecords> Misdated(int node) =>
        All()
            .Where(static account => account is { HasMisdated: true, IsNode: false })
            .SelectMany(account => account.Read(node, new RateWindow(NowMs, NowMs)).Misdated);

    private ClientAccount[] All()
    {
        lock (gate)
            return [.. accounts.Values.Select(static place => place.Value)];
    }

    private void ForgetOldest()
    {
        accounts.Remove(departed.First!.Value.Identity);
        departed.RemoveFirst();
    }
}
