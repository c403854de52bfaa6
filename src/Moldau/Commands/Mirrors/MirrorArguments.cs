using System.CommandLine;
using System.Globalization;
using Moldau.Configuration;
using Moldau.Metadata.Configuration;
using Moldau.Mirroring;
using Moldau.Operations;
using Moldau.Operations.Formats;
using Moldau.Operations.Mirrors;
using Moldau.Output;

namespace Moldau.Commands.Mirrors;

/// <summary>Defines the options that describe a mirror, and applies those that are given to its definition.</summary>
internal static class MirrorArguments
{
    private static readonly Option<string?> FromConfig = new("--from-config")
    {
        Description = "A client properties file for the source. A secret is ${env:NAME} or ${file:PATH}, which the brokers resolve.",
        HelpName = "FILE",
    };

    private static readonly Option<string?> Since = new("--since")
    {
        Description = "Where each copy starts: beginning (the default), a time such as 2026-01-31T12:00:00Z, or an age such as -7d.",
        HelpName = "TIME",
    };

    private static readonly Option<string[]> Configs = new("--config", "-c")
    {
        Description = "A topic config in place of the source's, such as a longer retention.ms. Repeatable.",
        HelpName = "KEY=VALUE",
    };

    private static readonly Option<string?> Trims = new Option<string?>("--trims")
    {
        Description = "Whether the log start follows that of the source. The default, auto, follows unless --config sets a retention.",
    }.AcceptOnlyFromAmong("follow", "ignore", "auto");

    private static readonly Option<string[]> Groups = new("--groups")
    {
        Description = "The groups whose committed offsets follow: a name, 'billing-*', or '!test-*'. Repeatable. Default: all.",
        HelpName = "PATTERN",
    };

    private static readonly Option<bool> NoGroups = new("--no-groups") { Description = "Copy no committed offsets." };

    private static readonly Option<bool> Acls = new("--acls")
    {
        Description = "Copy the ACLs of the topics and groups too; '--acls false' ends that.",
    };

    private static readonly Option<string?> Schemas = new("--schemas")
    {
        Description = $"Copy schemas with their ids: from the URL of the source's registry, from {MirrorFacts.SchemaTopic}, or none.",
        HelpName = "SOURCE",
    };

    private static readonly Option<string[]> Subjects = new("--subjects")
    {
        Description = "The subjects whose schemas are copied. Repeatable. Default: all.",
        HelpName = "PATTERN",
    };

    private static readonly Option<string?> Throttle = new("--throttle")
    {
        Description = "The most bytes per second for the whole mirror, such as 50M; or unlimited, the default.",
        HelpName = "RATE",
    };

    private static readonly Option<string?> Replication = new("--replication-factor", "-r")
    {
        Description = "The number of replicas of new topics; or source, the default: as many as there, as far as there are brokers.",
        HelpName = "N",
    };

    private static readonly Option<string[]> Excluded = new("--exclude-from-point")
    {
        Description = "Let committed offsets follow without waiting for a topic, 'logs-*', or TOPIC:PARTITION. Repeatable.",
        HelpName = "PATTERN",
    };

    private static readonly Option<bool> NoExclusions = new("--no-exclusions")
    {
        Description = "Let committed offsets wait for all partitions, which is the default.",
    };

    /// <summary>Gets the option with the addresses of the source.</summary>
    public static Option<string?> From { get; } =
        new("--from")
        {
            Description = "The bootstrap servers of the source, as the brokers reach them. Default: bootstrap.servers in --from-config.",
            HelpName = "HOST:PORT",
        };

    /// <summary>Gets the option with the topics.</summary>
    public static Option<string[]> Topics { get; } =
        new("--topics", "--topic")
        {
            Description = "The topics to copy, also later ones: a name, 'orders-*', '*', or '!*-test' for exceptions. Repeatable.",
            HelpName = "PATTERN",
        };

    /// <summary>Gets all options.</summary>
    public static Option[] All { get; } =
    [
        From,
        FromConfig,
        Topics,
        Since,
        Configs,
        Trims,
        Groups,
        NoGroups,
        Acls,
        Schemas,
        Subjects,
        Throttle,
        Replication,
        Excluded,
        NoExclusions,
    ];

    /// <summary>Returns whether the command line replaces the properties of the source.</summary>
    public static bool HasProperties(Session session) => session.IsSpecified(FromConfig);

    /// <summary>Returns a definition with the options that are given.</summary>
    /// <exception cref="UsageException">An option is invalid, or a file does not exist.</exception>
    /// <exception cref="ConfigException">The properties of the source are invalid.</exception>
    public static MirrorDefinition ApplyTo(MirrorDefinition mirror, Session session)
    {
        ParseResult parsed = session.Parsed;
        mirror = mirror with { Schemas = SchemasOf(mirror.Schemas, session) };
        if (parsed.GetValue(FromConfig) is { } path)
            mirror = WithFile(mirror, path, session.IsSpecified(From));
        else if (session.IsSpecified(Schemas))
            mirror = WithProperties(mirror, mirror.SourceConfig, static _ => null);
        if (parsed.GetValue(NoGroups) && session.IsSpecified(Groups))
            throw new UsageException($"{Groups.Name} and {NoGroups.Name} contradict each other");
        Dictionary<string, string> configs = new(mirror.Configs);
        foreach ((string key, string value) in KeyValueParser.ParseConfigs(Configs.Name, parsed.GetValue(Configs)!))
            configs[key] = value;
        return WithExclusions(mirror, session) with
        {
            From = parsed.GetValue(From) is { } from ? BootstrapAddresses.WithDefaultPorts(from) : mirror.From,
            Topics = session.IsSpecified(Topics) ? MirrorCommand.PatternsOf(session, Topics) : mirror.Topics,
            Since = parsed.GetValue(Since) is { } since ? TimeOf(since, session.Time) : mirror.Since,
            Configs = configs,
            Trims = parsed.GetValue(Trims) is { } trims ? (trims == "auto" ? null : trims == "follow") : mirror.Trims,
            Groups =
                parsed.GetValue(NoGroups) ? []
                : session.IsSpecified(Groups) ? parsed.GetValue(Groups)!
                : mirror.Groups,
            Acls = session.IsSpecified(Acls) ? parsed.GetValue(Acls) : mirror.Acls,
            BytesPerSecond = parsed.GetValue(Throttle) is { } rate ? RateOf(rate) : mirror.BytesPerSecond,
            ReplicationFactor = parsed.GetValue(Replication) is { } replicas ? ReplicasOf(replicas) : mirror.ReplicationFactor,
        };
    }

    private static MirrorDefinition WithExclusions(MirrorDefinition mirror, Session session)
    {
        if (!session.IsSpecified(Excluded))
            return session.Parsed.GetValue(NoExclusions) ? mirror with { ExcludedFromPoint = [] } : mirror;
        if (session.Parsed.GetValue(NoExclusions))
            throw new UsageException($"{Excluded.Name} and {NoExclusions.Name} contradict each other");
        mirror = mirror with
        {
            ExcludedFromPoint =
            [
                .. session.Parsed.GetValue(Excluded)!.SelectMany(static each => each.Split(',', StringSplitOptions.TrimEntries)),
            ],
        };
        try
        {
            mirror.Exclusions();
            return mirror;
        }
        catch (MirrorException invalid)
        {
            throw new UsageException($"{Excluded.Name} {invalid.Message}");
        }
    }

    private static MirrorDefinition WithProperties(
        MirrorDefinition mirror,
        IReadOnlyDictionary<string, string> given,
        Func<string, byte[]?> read
    )
    {
        (IReadOnlyDictionary<string, string> properties, IReadOnlyList<string> warnings) = SourceProperties.Prepare(
            given,
            read,
            mirror.Schemas?.Url is not null
        );
        foreach (string warning in warnings)
            Terminal.Warning($"{FromConfig.Name}: {warning}");
        return mirror with { SourceConfig = properties };
    }

    private static MirrorDefinition WithFile(MirrorDefinition mirror, string path, bool isAddressGiven)
    {
        if (Directory.Exists(path))
            throw new UsageException($"{FromConfig.Name} {path}: this is a directory, and not a properties file");
        try
        {
            Dictionary<string, string> given = PropertiesText.Parse(File.ReadAllText(path)).ToDictionary(StringComparer.Ordinal);
            if (given.Remove("bootstrap.servers", out string? servers) && !isAddressGiven)
            {
                string inFile = BootstrapAddresses.WithDefaultPorts(servers);
                if (mirror.From.Length == 0)
                    mirror = mirror with { From = inFile };
                else if (inFile != mirror.From)
                    Terminal.Warning($"{FromConfig.Name}: the source stays {mirror.From}; '{From.Name} {inFile}' changes it");
            }

            return WithProperties(mirror, given, File.ReadAllBytes);
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new UsageException($"{FromConfig.Name} {path}: no such file");
        }
        catch (Exception e) when (e is FormatException or MirrorException)
        {
            throw ConfigException.Malformed($"{path}: {e.Message}");
        }
    }

    private static DateTimeOffset? TimeOf(string text, TimeProvider clock) =>
        text is "beginning" or "earliest" ? null
        : !OffsetArgument.TryParseTime(text, clock, out DateTimeOffset time)
            ? throw TimeText.Refusal(Since.Name, text, "beginning, a time such as 2026-01-31T12:00:00Z, or an age such as -7d")
        : time > clock.GetUtcNow() ? throw new UsageException($"{Since.Name} {text}: that time has not come yet; without a zone it is UTC")
        : DateTimeOffset.FromUnixTimeMilliseconds(Math.Max(0, time.ToUnixTimeMilliseconds()));

    private static SchemaSource? SchemasOf(SchemaSource? before, Session session)
    {
        SchemaSource? source = session.Parsed.GetValue(Schemas) switch
        {
            null => before,
            "none" => null,
            var text when MirrorDocument.SchemaSourceOf(text) is { } given => (before ?? given) with { Url = given.Url },
            _ => throw new UsageException(
                $"{Schemas.Name}: expected a URL such as https://registry:8081, {MirrorFacts.SchemaTopic} or none"
            ),
        };
        return !session.IsSpecified(Subjects) ? source
            : source is null ? throw new UsageException($"{Subjects.Name} needs {Schemas.Name}")
            : source with { Subjects = session.Parsed.GetValue(Subjects)! };
    }

    private static long? RateOf(string text) =>
        text == "unlimited" ? null
        : ByteSize.TryParse(text, out long bytes) ? bytes
        : throw new UsageException($"{Throttle.Name} {text}: expected bytes per second, for example 50M, or unlimited");

    private static short? ReplicasOf(string text) =>
        text == "source" ? null
        : short.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out short replicas) && replicas > 0 ? replicas
        : throw new UsageException($"{Replication.Name} {text}: expected a number from 1, or source");
}
