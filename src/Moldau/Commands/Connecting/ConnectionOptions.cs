using System.CommandLine;

namespace Moldau.Commands.Connecting;

/// <summary>The options that say which cluster a command uses, and how it connects.</summary>
internal static class ConnectionOptions
{
    public const string BootstrapVariable = "MOLDAU_BOOTSTRAP",
        CommandConfigVariable = "MOLDAU_COMMAND_CONFIG",
        ProfileVariable = "MOLDAU_PROFILE";

    private const string DefaultBootstrap = "127.0.0.1:9092";

    public static readonly Option<string?> Bootstrap = new("--bootstrap", "-b")
    {
        Description = $"The bootstrap servers; the port defaults to 9092. The environment variable {BootstrapVariable} sets the default.",
        HelpName = "HOST:PORT,...",
        Recursive = true,
        DefaultValueFactory = static _ => Variable(BootstrapVariable) ?? DefaultBootstrap,
    };

    public static readonly Option<string?> CommandConfig = new("--command-config")
    {
        Description = $"A client properties file, as for Kafka's tools. The environment variable {CommandConfigVariable} sets the default.",
        HelpName = "FILE",
        Recursive = true,
        DefaultValueFactory = static _ => Variable(CommandConfigVariable),
    };

    public static readonly Option<string[]> Property = new("--property", "-X")
    {
        Description = "Set a client property by Kafka's name, for example -X linger.ms=50; repeatable.",
        HelpName = "KEY=VALUE",
        Recursive = true,
    };

    public static readonly Option<string?> Profile = new("--profile")
    {
        Description = $"The saved cluster to use, see 'moldau profile'. The environment variable {ProfileVariable} sets the default.",
        HelpName = "NAME",
        Recursive = true,
        DefaultValueFactory = static _ => Variable(ProfileVariable),
    };

    /// <summary>Returns an environment variable; null if it is missing or empty.</summary>
    public static string? Variable(string name) => Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;
}
