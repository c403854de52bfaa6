using Moldau.Client;
using Moldau.Configuration;
using Moldau.Hosting.Services;
using Moldau.Hosting.Services.Web;
using Moldau.Metadata.Configuration;

namespace Moldau.Web.Schemas;

/// <summary>Runs the schema registry as a built-in service.</summary>
internal sealed class RegistryService : WebService
{
    private readonly WebOptions options;

    private RegistryService(ServiceContext context, WebOptions options)
        : base(context, MoldauKeys.RegistryListener, options) => this.options = options;

    /// <summary>Gets the registry; null before the start.</summary>
    public RegistryServer? Server { get; private set; }

    /// <summary>Checks the settings and binds the address.</summary>
    /// <exception cref="ConfigException">A setting is wrong.</exception>
    /// <exception cref="IOException">The address is in use.</exception>
    public static Task<INodeService> PrepareAsync(ServiceContext context, WebOptions options)
    {
        if (options.HasLogins)
            context.CheckNodeLogin("the schema registry");
        return Task.FromResult<INodeService>(new RegistryService(context, options));
    }

    /// <inheritdoc/>
    protected override IAsyncDisposable Serve(WebAddress address, ClientOptions users)
    {
        // Without logins the registry checks no permissions. It then stays the user of the open listener, so that its callers can do no
        // more through it than that user can.
        Server = options.HasLogins
            ? new RegistryServer(address, Context.AsNode("registry"), Context.Time, Context.Logger, users)
            : new RegistryServer(address, Context.AsNodeAt(options.Listener.Name, options.Security), Context.Time, Context.Logger);
        Context.Logger.ServingSchemas(Server.Url);
        return Server;
    }
}
