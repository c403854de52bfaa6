namespace Moldau.Compat.Logins;

/// <summary>The cluster that the clients log in to. Its nodes use SCRAM among themselves, and Moldau leads the quorum.</summary>
[CollectionDefinition(nameof(SharedCluster))]
public sealed class SharedCluster : IAsyncLifetime, ICollectionFixture<SharedCluster>
{
    private MixedCluster? _nodes;

    /// <summary>Gets the logins that every complete client has: mechanisms of SASL, and a certificate.</summary>
    public static TheoryData<string> Logins { get; } = new("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER", "certificate");

    /// <summary>Gets the nodes. Skips the test if Apache Kafka is missing.</summary>
    internal MixedCluster Nodes
    {
        get
        {
            Client.RequirePeer();
            return _nodes!;
        }
    }

    public async ValueTask InitializeAsync()
    {
        if (Processes.KafkaPeer.Find() != null)
            _nodes = await MixedCluster.StartAsync("SCRAM-SHA-512", controller: 1, TestContext.Current.CancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        if (_nodes != null)
            await _nodes.DisposeAsync();
    }
}
