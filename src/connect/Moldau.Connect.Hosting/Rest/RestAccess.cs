using Moldau.Client;
using Moldau.Client.Security;
using Moldau.Connect.Hosting.Running;
using Moldau.Http;
using Moldau.Security;
using Moldau.Security.Sasl;
using Moldau.Web;
using Moldau.Web.Visitors;

namespace Moldau.Connect.Hosting.Rest;

/// <summary>
/// Authenticates requests as users of the Kafka cluster. A user may do through the API what the brokers let that user do with the config
/// topic, so there are no further permissions to manage. Thread-safe.
/// </summary>
internal sealed class RestAccess(Worker worker, WebServer server) : IAsyncDisposable
{
    private readonly Logins<User> logins = new(
        WithoutUser(worker.Config.Client),
        (name, options, _) => new User(name, KafkaClient.Create(options, worker.Time)),
        server.Scheduler,
        server.Stopping
    );

    /// <summary>Returns the name of the sender.</summary>
    /// <exception cref="PageException">The sender is unknown, or lacks the permission.</exception>
    public async Task<string> CheckAsync(HttpRequest request, AclOperation needed, CancellationToken cancellation)
    {
        // Browsers add the credentials that they know to the requests of every page.
        if (ForeignRequests.IsFromOtherPage(request))
            throw new PageException(403, $"Pages of other servers may not send requests to {server.Url}.");
        User user = await FindAsync(request);
        string topic = worker.Configs.Name;
        return (await user.Client.Admin.Acls.TopicOperationsAsync([topic], cancellation)).GetValueOrDefault(topic)?.Contains(needed) == true
            ? user.Name
            : throw new PageException(403, $"User {user.Name} needs the permission {needed} for the topic '{topic}'.");
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => logins.DisposeAsync();

    // The worker's own user may log in with Kerberos or a token.
    private static ClientOptions WithoutUser(ClientOptions own) =>
        own with
        {
            ClientId = "connect-rest",
            Security = own.Security with
            {
                Sasl = new SaslOptions
                {
                    Mechanism = SentLogin.ChecksPasswords(own.Security.Sasl.Mechanism)
                        ? own.Security.Sasl.Mechanism
                        : SaslMechanisms.ScramSha512,
                },
            },
        };

    private async Task<User> FindAsync(HttpRequest request)
    {
        try
        {
            return await logins.FindByHeaderAsync(request)
                ?? throw new PageException(401, "The request needs a user of the Kafka cluster: name and password, or an access token.");
        }
        catch (PageException e) when (e.Status == 403)
        {
            throw new PageException(401, e.Message);
        }
    }

    private sealed record User(string Name, KafkaClient Client) : IClusterUser
    {
        public ValueTask DisposeAsync() => Client.DisposeAsync();
    }
}
