using System.CommandLine;
using Moldau.Client;
using Moldau.Commands.Connecting;
using Moldau.Operations;
using Moldau.Output;
using Moldau.Starting;

namespace Moldau.Commands.Profiles;

/// <summary><c>moldau profile add</c>.</summary>
internal static class ProfileAddCommand
{
    private const string Servers = "bootstrap.servers",
        Protocol = "security.protocol",
        Mechanism = "sasl.mechanism";

    private static readonly Argument<string> Name = new("NAME") { Description = "The name of the profile." };
    private static readonly Option<string?> Bootstrap = new("--bootstrap", "-b")
    {
        Description = "The bootstrap servers; the port defaults to 9092.",
        HelpName = "HOST:PORT,...",
    };
    private static readonly Option<string?> File = new("--command-config")
    {
        Description = "Copy the properties in this file.",
        HelpName = "FILE",
    };
    private static readonly Option<string?> User = new("--user")
    {
        Description =
            "Authenticate as this user. The password is read from the terminal or standard input. Default mechanism: SCRAM-SHA-512 over TLS (SASL_SSL).",
        HelpName = "USER",
    };
    private static readonly Option<bool> Replace = new("--replace") { Description = "Replace a profile with the same name." };

    public static Command Create()
    {
        var command = new Command("add", "Save the addresses and client properties of a cluster in a file that only you can read.")
        {
            Name,
            Bootstrap,
            File,
            ConnectionOptions.Property,
            User,
            Replace,
        };
        command.SetAction(RunAsync);
        return command.WithExamples(
            "moldau profile add local --bootstrap 127.0.0.1:9092",
            "moldau profile add prod --bootstrap broker1.example:9093 --user alice -X ssl.truststore.location=ca.crt -X ssl.truststore.type=PEM",
            "# the password comes from the variable PROD_PASSWORD at each use:",
            "echo '${env:PROD_PASSWORD}' | moldau profile add prod --bootstrap broker1.example:9093 --user alice --replace"
        );
    }

    private static async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        string name = parsed.GetValue(Name)!;
        ProfileStore profiles = ProfileStore.Open();
        if (profiles.Has(name) && !parsed.GetValue(Replace))
            throw new UsageException($"there is a profile '{name}' already: add --replace to replace it");
        Dictionary<string, string> properties = ClientProperties.ReadFile(parsed.GetValue(File));
        foreach ((string key, string value) in PropertyArguments.Parse(parsed.GetValue(ConnectionOptions.Property)!))
            properties[key] = value;
        if (parsed.GetValue(Bootstrap) is { } servers)
            properties[Servers] = servers;
        if (!properties.ContainsKey(Servers))
            throw new UsageException("--bootstrap is missing: the addresses of one or more brokers");
        // The profile is used in other directories too.
        foreach (string key in properties.Keys.Where(static key => key.EndsWith(".location", StringComparison.Ordinal)).ToArray())
            properties[key] = Path.GetFullPath(properties[key]);
        if (parsed.GetValue(User) is { } user)
            await AddLoginAsync(properties, user);
        Check(properties);
        profiles.Write(name, properties);
        return ResultReport.Succeeded(parsed.GetValue(Session.JsonOption), "saved", name);
    }

    private static async Task AddLoginAsync(Dictionary<string, string> properties, string user)
    {
        properties.TryAdd(Protocol, "SASL_SSL");
        properties.TryAdd(Mechanism, "SCRAM-SHA-512");
        using var signals = new StopSignals();
        string password = await SecretInput.ReadPasswordAsync(user, signals.Token);
        properties["sasl.jaas.config"] = LoginModules.For(properties[Mechanism], user, password);
    }

    // Reports a mistake now instead of at the first use. Values from the environment are known only then.
    private static void Check(Dictionary<string, string> properties)
    {
        KeyValuePair<string, string>[] known = [.. properties.Where(static pair => !ProfileStore.HasReference(pair.Value))];
        string servers = known.FirstOrDefault(static pair => pair.Key == Servers).Value ?? "localhost";
        try
        {
            new ClientProperties(known).ApplyTo(ClientOptions.For(BootstrapAddresses.WithDefaultPorts(servers)));
        }
        catch (FormatException e)
        {
            throw new UsageException($"--bootstrap: {e.Message}");
        }
    }
}
