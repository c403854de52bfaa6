using System.CommandLine;
using Moldau.Client.Schemas;
using Moldau.Commands.Connecting;
using Moldau.Configuration;
using Moldau.Operations;
using Moldau.Operations.Registries;
using Moldau.Registries;

namespace Moldau.Commands.Schemas;

/// <summary>Represents a command's access to a schema registry, and defines the options that all commands with one share.</summary>
internal sealed class RegistrySession(ParseResult parsed, RegistryApi registry)
{
    private const string DefaultAddress = "http://127.0.0.1:8081";

    private static readonly Option<string?> Address = new("--registry")
    {
        Description = $"The address of the schema registry. Default: {RegistryProperties.Address} of the profile, or {DefaultAddress}.",
        HelpName = "URL",
        Recursive = true,
    };

    public ParseResult Parsed => parsed;

    public RegistryApi Registry => registry;

    /// <summary>Gets whether to write JSON.</summary>
    public bool Json => parsed.GetValue(Session.JsonOption);

    /// <summary>Adds the shared options to a command and its subcommands.</summary>
    public static Command AddOptions(Command command) => Session.AddOptions(command, Address);

    /// <summary>Sets the action of a command that needs a registry.</summary>
    public static Command SetAction(Command command, Func<RegistrySession, Task<int>> action)
    {
        command.SetAction(
            async (parsed, _) =>
            {
                using var registry = new RegistryApi(OptionsOf(parsed));
                return await action(new RegistrySession(parsed, registry));
            }
        );
        return command;
    }

    /// <summary>Returns how to reach the registry of a command line.</summary>
    /// <exception cref="UsageException">The address is invalid.</exception>
    public static SchemaRegistryOptions OptionsOf(ParseResult parsed) => OptionsOf(parsed, parsed.GetValue(Address));

    /// <summary>Returns how to reach the registry at an address, or that of the properties if it is null.</summary>
    /// <exception cref="UsageException">The address is invalid.</exception>
    public static SchemaRegistryOptions OptionsOf(ParseResult parsed, string? address)
    {
        ClientProperties properties = ConnectionProperties.Of(parsed);
        ClientProperties? cluster = null;
        // A login in a file or profile belongs to the registry there, and not to another one.
        if (address is not null && address != properties.GetText(RegistryProperties.Address))
        {
            Dictionary<string, string> own = PropertyArguments.Parse(parsed.GetValue(ConnectionOptions.Property)!);
            own[RegistryProperties.Address] = address;
            (cluster, properties) = (properties, new ClientProperties(own));
        }

        try
        {
            return (RegistryProperties.Find(properties, cluster) ?? SchemaRegistryOptions.For(DefaultAddress) with { Retries = 0 }) with
            {
                RequestTimeout = TimeArgument.Wait(Session.TimeoutOption.Name, parsed.GetValue(Session.TimeoutOption)),
            };
        }
        catch (ConfigException e)
        {
            throw new UsageException(e.Message);
        }
    }
}
