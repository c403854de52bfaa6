using Moldau.Client;
using Moldau.Client.Clusters;

namespace Moldau.Web.Visitors;

/// <summary>Represents what a site keeps for somebody who has logged in.</summary>
internal interface IClusterUser : IAsyncDisposable
{
    /// <summary>Gets the client that connects as this user.</summary>
    KafkaClient Client { get; }

    /// <summary>Gets the brokers that the clients of this user have learned of.</summary>
    IEnumerable<BrokerEndpoint> KnownBrokers => Client.Snapshot.Brokers;
}

/// <summary>Creates what a site keeps for somebody who logs in.</summary>
/// <param name="name">The name of the user.</param>
/// <param name="options">How to connect as this user.</param>
/// <param name="ending">Cancelled when the login has ended.</param>
internal delegate TUser UserFactory<TUser>(string name, ClientOptions options, CancellationToken ending)
    where TUser : class, IClusterUser;
