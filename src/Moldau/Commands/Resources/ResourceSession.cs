using System.CommandLine;
using Moldau.Client;
using Moldau.Commands.Connectors;
using Moldau.Commands.Schemas;
using Moldau.Declarative;
using Moldau.Operations;
using Moldau.Operations.Registries;
using Moldau.Output;
using Moldau.Registries;
using Moldau.ServiceSupport.Patterns;

namespace Moldau.Commands.Resources;

/// <summary>Defines what <c>moldau apply</c> and <c>moldau export</c> share.</summary>
internal static class ResourceSession
{
    private static readonly Option<string?> Registry = new("--registry")
    {
        Description = $"The address of the schema registry. Default: {RegistryProperties.Address} of the profile.",
        HelpName = "URL",
    };

    /// <summary>Returns the option that selects resources.</summary>
    public static Option<string[]> ScopeOption(string purpose) =>
        new("--scope")
        {
            Description =
                $"{purpose}: 'billing-*', 'topic:billing-*' for one kind, '!*-changelog' for exceptions, '*' for all. Repeatable.",
            HelpName = "PATTERN",
        };

    /// <summary>Adds the options of the connections to a command.</summary>
    public static Command AddOptions(Command command)
    {
        command.Add(Registry);
        command.Add(ConnectAddress.Option);
        return Session.AddOptions(command);
    }

    /// <exception cref="UsageException">A pattern is invalid.</exception>
    public static Scope ScopeOf(string[] patterns)
    {
        try
        {
            return new Scope(patterns);
        }
        catch (FormatException malformed)
        {
            throw new UsageException($"--scope {malformed.Message}");
        }
    }

    /// <summary>Returns the registry that the command line or the properties name; null if they name none.</summary>
    public static RegistryApi? FindRegistry(Session session) =>
        session.Parsed.GetValue(Registry) is var address && (address ?? session.Properties.GetText(RegistryProperties.Address)) is not null
            ? new RegistryApi(RegistrySession.OptionsOf(session.Parsed, address))
            : null;

    public static ResourceTarget TargetOf(Session session, RegistryApi? registry) =>
        new(session.Client, session.Cancellation)
        {
            Address = string.Join(',', session.Options.BootstrapServers),
            Registry = registry is null ? null : registry.CallAsync,
            Caller = session.Options.Security is { UsesSasl: false, UsesTls: false } ? "User:ANONYMOUS" : session.Login,
            Warn = Terminal.Warning,
        };
}
