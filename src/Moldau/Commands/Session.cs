using System.CommandLine;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Security;
using Moldau.Commands.Connecting;
using Moldau.Operations;
using Moldau.Operations.Checks;
using Moldau.Operations.Integrity;
using Moldau.Output;
using Moldau.Protocol;
using Moldau.Security.Sasl;
using Moldau.Security.Sasl.Jaas;
using Moldau.Starting;

namespace Moldau.Commands;

/// <summary>Represents a command's connection to a cluster, and defines the options that all commands with a connection share.</summary>
internal sealed class Session : IClusterAccess, IAsyncDisposable
{
    public static readonly Option<bool> JsonOption = new("--json") { Description = "Write JSON.", Recursive = true };

    public static readonly Option<double> TimeoutOption = new("--timeout")
    {
        Description = "How long to wait for a response, in seconds.",
        HelpName = "SECONDS",
        Recursive = true,
        DefaultValueFactory = static _ => 15,
    };

    private const string UsualClientId = "moldau-cli";

    private readonly StopSignals signals = new();

    private Session(ParseResult parsed, ClientOptions options, ClientProperties properties)
    {
        Options = options;
        Properties = properties;
        Timeout = options.OperationTimeout;
#pragma warning disable RS0030 // The composition root chooses the clock.
        Time = TimeProvider.System;
#pragma warning restore RS0030
        Parsed = parsed;
        Client = KafkaClient.Create(options, Time);
    }

    public ParseResult Parsed { get; }

    /// <summary>Gets the client properties from the options, the environment and the profile.</summary>
    public ClientProperties Properties { get; }

    /// <summary>Gets how the command connects.</summary>
    public ClientOptions Options { get; }

    /// <summary>Gets the principal of a login with a password; null for others, whose principal only the broker knows.</summary>
    public string? Login => LoginOf(Options.Security);

    public KafkaClient Client { get; }

    public AdminClient Admin => Client.Admin;

    /// <summary>Gets the maximum duration of an operation, retries included.</summary>
    public TimeSpan Timeout { get; }

    /// <summary>Gets whether <see cref="Timeout"/> was given on the command line.</summary>
    public bool IsTimeoutGiven => IsSpecified(TimeoutOption);

    /// <summary>Gets whether to write JSON.</summary>
    public bool Json => Parsed.GetValue(JsonOption);

    /// <summary>Gets a token that is cancelled by the first signal.</summary>
    public CancellationToken Cancellation => signals.Token;

    public TimeProvider Time { get; }

    /// <summary>Gets the checks around a change, which write to standard error.</summary>
    public ChangeCheck Check => new(this, Terminal.Warning, static text => Console.Error.WriteLine(Terminal.Printable(text)));

    /// <summary>Adds the shared options to a command and its subcommands.</summary>
    /// <param name="command">The command.</param>
    /// <param name="address">The option that names another server than a broker; null for <c>--bootstrap</c>.</param>
    public static T AddOptions<T>(T command, Option? address = null)
        where T : Command
    {
        command.Add(address ?? ConnectionOptions.Bootstrap);
        command.Add(JsonOption);
        command.Add(TimeoutOption);
        command.Add(ConnectionOptions.CommandConfig);
        command.Add(ConnectionOptions.Property);
        command.Add(ConnectionOptions.Profile);
        return command;
    }

    /// <summary>Sets the action of a command that needs a connection to the cluster.</summary>
    /// <param name="command">The command.</param>
    /// <param name="action">The action.</param>
    /// <param name="connects">Whether the command connects itself; null: it always does.</param>
    /// <param name="clientId">The <c>client.id</c>, unless the properties have one.</param>
    public static T SetAction<T>(
        T command,
        Func<Session, Task<int>> action,
        Func<ParseResult, bool>? connects = null,
        string clientId = UsualClientId
    )
        where T : Command
    {
        command.SetAction(
            async (parsed, _) =>
            {
                ClientProperties properties = ConnectionProperties.Of(parsed);
                ClientOptions options = OptionsOf(parsed, properties);
                if (options.ClientId == UsualClientId)
                    options = options with { ClientId = clientId };
                await using var session = new Session(parsed, options, properties);
                // Fails at once if no broker listens, instead of retrying until the timeout.
                if (connects is null || connects(parsed))
                    await session.Client.ConnectAsync(session.Cancellation);
                Task<int> work = session.RunAsync(action);
                await new WaitNotice(session.Client.Cluster.Links, session.Time).WatchAsync(work);
                return await work;
            }
        );
        return command;
    }

    /// <inheritdoc/>
    public KafkaClient CreateClient() => KafkaClient.Create(Options, Time);

    /// <summary>Creates a client for another cluster.</summary>
    /// <param name="properties">Its client properties.</param>
    /// <param name="option">The option that names the cluster, for error messages.</param>
    /// <param name="servers">The addresses of its brokers.</param>
    /// <exception cref="UsageException">The addresses are invalid.</exception>
    public KafkaClient CreateClient(ClientProperties properties, string option, string servers) =>
        KafkaClient.Create(OptionsOf(properties, option, servers, Timeout), Time);

    /// <summary>Returns whether an option was given on the command line.</summary>
    public bool IsSpecified(Option option) => Parsed.GetResult(option) is { Implicit: false };

    public async ValueTask DisposeAsync()
    {
        await Client.DisposeAsync();
        signals.Dispose();
    }

    /// <summary>Returns the client options. The options of the command override the properties, which override the defaults.</summary>
    /// <exception cref="UsageException">The addresses or the timeout are invalid.</exception>
    public static ClientOptions OptionsOf(ParseResult parsed, ClientProperties properties)
    {
        TimeSpan timeout = TimeArgument.Wait(TimeoutOption.Name, parsed.GetValue(TimeoutOption));
        string servers = parsed.GetResult(ConnectionOptions.Bootstrap) is { Implicit: false }
            ? parsed.GetValue(ConnectionOptions.Bootstrap)!
            : properties.GetText("bootstrap.servers") ?? parsed.GetValue(ConnectionOptions.Bootstrap)!;
        ClientOptions options = OptionsOf(properties, ConnectionOptions.Bootstrap.Name, servers, timeout);
        if (parsed.GetResult(TimeoutOption) is { Implicit: false })
            options = options with { OperationTimeout = timeout };
        return options with { ConnectTimeout = timeout < options.ConnectTimeout ? timeout : options.ConnectTimeout };
    }

    // A coordinator that waits for damaged records answers like one that is still loading.
    private async Task<int> RunAsync(Func<Session, Task<int>> action)
    {
        try
        {
            return await action(this);
        }
        catch (KafkaException failure) when (failure.Code == ErrorCode.CoordinatorLoadInProgress)
        {
            if (await BlockedCoordinators.ExplainAsync(this) is not { } cause)
                throw;
            throw new KafkaException(failure.Code, $"{failure.Message}. {cause}", failure);
        }
    }

    private static ClientOptions OptionsOf(ClientProperties properties, string option, string servers, TimeSpan timeout)
    {
        try
        {
            return properties.ApplyTo(
                ClientOptions.For(BootstrapAddresses.WithDefaultPorts(servers)) with
                {
                    ClientId = UsualClientId,
                    OperationTimeout = timeout,
                }
            );
        }
        catch (FormatException e)
        {
            throw new UsageException($"{option}: {e.Message}");
        }
    }

    private static string? LoginOf(ClientSecurity security)
    {
        if (
            security
            is not {
                UsesSasl: true,
                Sasl: { IsToken: false, Mechanism: SaslMechanisms.Plain or SaslMechanisms.ScramSha256 or SaslMechanisms.ScramSha512 } sasl
            }
        )
            return null;
        JaasEntry? login = sasl.ReadLogin();
        bool isToken = string.Equals(login?.Option("tokenauth"), "true", StringComparison.OrdinalIgnoreCase);
        return !isToken && (sasl.UserName ?? login?.Option("username")) is { } name ? $"User:{name}" : null;
    }
}
