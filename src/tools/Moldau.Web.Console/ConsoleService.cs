using Moldau.Client;
using Moldau.Hosting.Services;
using Moldau.Hosting.Services.Web;
using Moldau.Metadata.Configuration;
using Moldau.Web.Schemas;

namespace Moldau.Web;

/// <summary>Runs the web console as a built-in service. It acts for its visitors only, and never as the node.</summary>
internal sealed class ConsoleService(ServiceContext context, WebOptions options) : WebService(context, ConsoleKeys.Listener, options)
{
    /// <inheritdoc/>
    protected override IAsyncDisposable Serve(WebAddress address, ClientOptions users)
    {
        ConfigValues values = Context.Options.Values;
        var shown = new ConsoleOptions
        {
            Name = values.Get(ConsoleKeys.Name) is { Length: > 0 } name ? name : Context.Node.ClusterId,
            Color = values.Get(ConsoleKeys.Color)!,
            Wait = TimeSpan.FromMilliseconds(values.Get(ConsoleKeys.WaitMs)),
            Connect = values.Get(ConsoleKeys.ConnectUrl) is { Length: > 0 } url
                ? new(url, TimeSpan.FromMilliseconds(values.Get(ConsoleKeys.WaitMs)), Context.Time)
                : null,
            Registry = Context.Find<RegistryService>()?.Server is { } registry ? RegistryRoute.Beside(registry) : null,
        };
        var console = new WebConsole(address, users, Context.Time, Context.Logger, shown);
        Context.Logger.ServingConsole(console.Url);
        return console;
    }
}
