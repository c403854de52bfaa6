using Moldau.Client;
using Moldau.Configuration;
using Moldau.Hosting.Services;
using Moldau.Hosting.Services.Web;
using Moldau.Metadata.Configuration;
using Moldau.ServiceSupport.Tls;

namespace Moldau.Web;

/// <summary>Provides a base class for built-in services that are a web server. It binds the address before the nodes start.</summary>
internal abstract class WebService : INodeService
{
    private readonly WebOptions options;
    private readonly WebAddress bound;
    private IAsyncDisposable? server;

    /// <summary>Binds the address.</summary>
    /// <param name="context">The context of the service.</param>
    /// <param name="key">The key of the address, for error messages.</param>
    /// <param name="options">The address, and the listener for users.</param>
    /// <exception cref="ConfigException">The certificate cannot be used.</exception>
    /// <exception cref="IOException">The address is in use.</exception>
    protected WebService(ServiceContext context, ConfigKey key, WebOptions options)
    {
        (Context, this.options) = (context, options);
        ListenerTls? tls = options.IsEncrypted
            ? WebCertificate.Read(context.Options.Values, options.Listener.Name, key.Name, context.Time, context.Logger)
            : null;
        try
        {
            bound = new WebAddress(WebAddress.Listen(options.Address.Host, options.Address.Port))
            {
                Tls = tls,
                Logins =
                    !options.HasLogins ? null
                    : options.OpenId is { } provider ? new OpenIdLogins(provider, options.TakesPasswords)
                    : new WebLogins(options.TakesPasswords),
            };
        }
        catch (IOException e)
        {
            throw new IOException($"{key.Name}: {e.Message}", e);
        }
    }

    /// <inheritdoc/>
    public string Address => bound.Url;

    /// <summary>Gets the context of the service.</summary>
    protected ServiceContext Context { get; }

    /// <inheritdoc/>
    public void Start() =>
        server = Serve(bound with { Memory = Context.Node.Memory }, Context.AsUserAt(options.Listener.Name, options.Security));

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (server is not null)
            await server.DisposeAsync();
        bound.Listener.Dispose();
    }

    /// <summary>Starts the server.</summary>
    /// <param name="address">The bound address.</param>
    /// <param name="users">How to connect for a user, without the login.</param>
    protected abstract IAsyncDisposable Serve(WebAddress address, ClientOptions users);
}
