using System.CommandLine;
using Moldau.Client;
using Moldau.Client.Schemas.Registry;
using Moldau.Client.Security;
using Moldau.Commands.Connecting;
using Moldau.Operations;
using Moldau.Operations.Connectors;
using Moldau.Output;

namespace Moldau.Commands.Connectors;

/// <summary>Reads where a Connect cluster is, from <c>--connect</c> or the client properties.</summary>
internal static class ConnectAddress
{
    public const string Property = "connect.url",
        Default = "http://127.0.0.1:8083";

    private const string Prefix = "connect.";

    public static readonly Option<string?> Option = new("--connect")
    {
        Description = $"The address of a Connect worker, which may contain USER:PASSWORD@. Default: {Property} of the profile.",
        HelpName = "URL",
        Recursive = true,
    };

    /// <summary>Gets the names of the properties: the address, and those of TLS.</summary>
    public static IReadOnlyList<string> Names { get; } =
    [
        Property,
        .. KafkaProperties
            .Names.Where(static name => name.StartsWith("ssl.", StringComparison.Ordinal))
            .Select(static name => Prefix + name),
    ];

    /// <summary>Returns the cluster that a command line names; null if it names none.</summary>
    public static ConnectApi? Find(ParseResult parsed) =>
        (parsed.GetValue(Option) ?? ConnectionProperties.Of(parsed).GetText(Property)) is { } address ? Open(parsed, address) : null;

    /// <exception cref="UsageException">The address or a certificate is invalid.</exception>
    public static ConnectApi Open(ParseResult parsed, string address)
    {
#pragma warning disable RS0030 // The composition root chooses the clock.
        TimeProvider time = TimeProvider.System;
#pragma warning restore RS0030
        ClientProperties properties = ConnectionProperties.Of(parsed);
        try
        {
            RegistryTls? tls = address.Contains("https://", StringComparison.OrdinalIgnoreCase)
                ? new(ClientSecurity.FromProperties(name => properties.GetText(Prefix + name)).Tls, time)
                : null;
            return new(address, TimeArgument.Wait(Session.TimeoutOption.Name, parsed.GetValue(Session.TimeoutOption)), time, tls)
            {
                Warn = Terminal.Warning,
            };
        }
        catch (FormatException invalid)
        {
            throw new UsageException($"{Prefix}{invalid.Message}");
        }
    }
}
