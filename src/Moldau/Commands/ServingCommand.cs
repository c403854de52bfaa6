using System.CommandLine;
using Microsoft.Extensions.Logging;
using Moldau.Broker.Configuration;
using Moldau.Client;
using Moldau.Client.Security;
using Moldau.Commands.Connectors;
using Moldau.Commands.Schemas;
using Moldau.Hosting.Services.Web;
using Moldau.Metadata.Configuration;
using Moldau.Operations;
using Moldau.Security.Sasl;
using Moldau.ServiceSupport.Tls;
using Moldau.Starting;
using Moldau.Web;
using Moldau.Web.Schemas;
using Moldau.Web.Visitors;

namespace Moldau.Commands;

/// <summary><c>moldau console</c> and <c>moldau registry</c>: serve something until a signal arrives.</summary>
internal static class ServingCommand
{
    private static readonly Option<bool> Login = new("--login")
    {
        Description = "Require authentication as a user of the cluster, instead of connecting as one user for everyone.",
    };

    private static readonly Option<string?> Certificate = new("--certificate")
    {
        Description = "The certificate with its private key for https:// in --listen: PEM, PKCS #12 or JKS.",
        HelpName = "FILE",
    };

    private static readonly Option<string?> Name = new("--name")
    {
        Description = "The name of the cluster on every page. Default: its bootstrap addresses.",
        HelpName = "NAME",
    };

    private static readonly Option<string> Color = new Option<string>("--color")
    {
        Description = "The colour of the header and the icon, so that production does not look like test.",
        DefaultValueFactory = static _ => new ConsoleOptions().Color,
    }.AcceptOnlyFromAmong([.. ConsoleAssets.Colors]);

    private static readonly Option<double> Wait = new("--wait")
    {
        Description = "How long an unresponsive broker may delay a page, which then shows what the others know, in seconds.",
        HelpName = "SECONDS",
        DefaultValueFactory = static _ => 2,
    };

    private static readonly Option<string?> EditedRegistry = new("--registry")
    {
        Description =
            "The cluster's schema registry, through which schemas are changed. With --login it gets the password of each visitor.",
        HelpName = "URL",
    };

    public static Command Console()
    {
        Option<string> listen = Listen(
            "8080",
            "Where browsers find the console: a port on this machine, or with --login an address for others, such as https://0.0.0.0:8443."
        );
        return Session
            .AddOptions(
                Session.SetAction(
                    new Command("console", "Serve the web console: health, consumer lag, records, schemas, ACLs.")
                    {
                        listen,
                        Login,
                        Certificate,
                        Name,
                        Color,
                        Wait,
                        EditedRegistry,
                        ConnectAddress.Option,
                    },
                    session => ServeConsoleAsync(session, session.Parsed.GetValue(listen)!),
                    static parsed => !parsed.GetValue(Login)
                )
            )
            .WithExamples(
                "moldau console",
                "moldau console --listen 9000 --bootstrap broker1.example:9092",
                "moldau console --profile production --name production --color red",
                "moldau console --login --listen https://0.0.0.0:8443 --certificate console.pem -X security.protocol=SASL_SSL"
            );
    }

    public static Command Registry()
    {
        Option<string> listen = Listen(
            "8081",
            "Where serializers find the registry: a port on this machine, or with --login an address for others, such as https://0.0.0.0:8081."
        );
        return Session
            .AddOptions(
                Session.SetAction(
                    new Command(
                        "registry",
                        "Serve a schema registry with Confluent's REST API, which keeps its data in the topic _schemas."
                    )
                    {
                        listen,
                        Login,
                        Certificate,
                    },
                    session => ServeRegistryAsync(session, session.Parsed.GetValue(listen)!)
                )
            )
            .WithExamples(
                "moldau registry",
                "moldau registry --bootstrap broker1.example:9092",
                "moldau registry --login --listen https://0.0.0.0:8081 --certificate registry.pem --profile production"
            );
    }

    private static Option<string> Listen(string port, string description) =>
        new("--listen")
        {
            Description = description,
            HelpName = "PORT",
            DefaultValueFactory = _ => port,
        };

    private static Task<int> ServeConsoleAsync(Session session, string listen)
    {
        ParseResult parsed = session.Parsed;
        var options = new ConsoleOptions
        {
            Name = parsed.GetValue(Name) ?? string.Join(", ", session.Options.BootstrapServers),
            Color = parsed.GetValue(Color)!,
            Wait = TimeArgument.Wait(Wait.Name, parsed.GetValue(Wait)),
            Connect = ConnectAddress.Find(parsed),
            Registry = parsed.GetValue(EditedRegistry) is { } url ? RegistryRoute.To(RegistrySession.OptionsOf(parsed, url)) : null,
        };
        return ServeAsync(session, listen, (address, logger) =>
        {
            ClientOptions client = address.Logins is null ? session.Options : WithoutUser(session);
            var console = new WebConsole(address, client, session.Time, logger, options);
            return (console, $"The console is at {console.Url}");
        });
    }

    private static Task<int> ServeRegistryAsync(Session session, string listen) => ServeAsync(session, listen, (address, logger) =>
        {
            // The session's own user keeps the topic.
            var registry = new RegistryServer(
                address,
                session.Options,
                session.Time,
                logger,
                address.Logins is null ? null : WithoutUser(session)
            );
            return (registry, $"The schema registry is at {registry.Url}");
        });

    private static async Task<int> ServeAsync(
        Session session,
        string listen,
        Func<WebAddress, ILogger, (IAsyncDisposable Server, string Notice)> serve
    )
    {
        using var log = new LineLogger(LogLevel.Warning, session.Time, System.Console.Error, LogFormat.Text);
        ILogger logger = log.CreateLogger("Moldau");
        (IAsyncDisposable server, string notice) = serve(Listen(session, listen, logger), logger);
        await using (server)
        {
            System.Console.Out.WriteLine(notice);
            System.Console.Out.WriteLine("Stop it with Ctrl+C.");
            var stopped = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            await using CancellationTokenRegistration signal = session.Cancellation.Register(stopped.SetResult);
            await stopped.Task;
        }

        return ExitCode.Success;
    }

    private static WebAddress Listen(Session session, string listen, ILogger logger)
    {
        bool hasLogins = session.Parsed.GetValue(Login);
        if (!WebOptions.TryParse(listen, out HttpAddress? address, out bool isEncrypted))
            throw new UsageException($"--listen {listen}: expected a port, or an address such as https://0.0.0.0:8443");
        if (!address!.IsLocal && !hasLogins)
            throw new UsageException($"--listen {listen}: other machines would be served without a login; use --login, too");
        if (WebOptions.Objection(listen, address) is { } objection)
            throw new UsageException($"--listen {listen}: {objection}");
        if (isEncrypted != session.Parsed.GetValue(Certificate) is not null)
            throw new UsageException("https:// in --listen and --certificate belong together");
        if (hasLogins && !session.Options.Security.UsesSasl)
            throw new UsageException(
                "--login needs a cluster whose users log in: add -X security.protocol=SASL_SSL, or SASL_PLAINTEXT where connections are not encrypted"
            );
        ListenerTls? tls = isEncrypted ? ReadCertificate(session, logger) : null;
        return new WebAddress(WebAddress.Listen(address.Host, address.Port)) { Logins = hasLogins ? new WebLogins() : null, Tls = tls };
    }

    private static ListenerTls ReadCertificate(Session session, ILogger logger)
    {
        string file = session.Parsed.GetValue(Certificate)!;
        var values = ConfigValues.Parse(ConfigCatalog.Broker, [new("ssl.keystore.location", Path.GetFullPath(file))]);
        return WebCertificate.Read(values, "web", "--certificate", session.Time, logger);
    }

    private static ClientOptions WithoutUser(Session session)
    {
        ClientSecurity security = session.Options.Security;
        // The session's own user may log in with Kerberos or a token.
        string mechanism =
            session.Properties.GetText("sasl.mechanism")?.Trim() is { } own && SentLogin.ChecksPasswords(own)
                ? own
                : SaslMechanisms.ScramSha512;
        return session.Options with { Security = security with { Sasl = security.Sasl with { Mechanism = mechanism } } };
    }
}
