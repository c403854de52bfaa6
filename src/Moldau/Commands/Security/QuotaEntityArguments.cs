using System.CommandLine;
using Moldau.Client.Admin;
using Moldau.Operations;
using Moldau.Operations.Permissions;

namespace Moldau.Commands.Security;

/// <summary>The options that select whom a quota applies to.</summary>
internal static class QuotaEntityArguments
{
    private static readonly (QuotaEntityType Type, Option<string?> Name, Option<bool> Default)[] Types =
    [
        (
            QuotaEntityType.User,
            new("--user", "-u") { Description = "The user.", HelpName = "NAME" },
            new("--default-user") { Description = "Every user without a quota of its own." }
        ),
        (
            QuotaEntityType.ClientId,
            new("--client-id") { Description = "The client id; with --user, that of the user's clients.", HelpName = "ID" },
            new("--default-client-id") { Description = "Every client id without a quota of its own." }
        ),
        (
            QuotaEntityType.Ip,
            new("--ip") { Description = "The IP address or host name.", HelpName = "ADDRESS" },
            new("--default-ip") { Description = "Every IP address without a quota of its own." }
        ),
    ];

    /// <summary>Adds the options to a command.</summary>
    public static Command AddTo(Command command)
    {
        foreach ((_, Option<string?> name, Option<bool> common) in Types)
        {
            command.Add(name);
            command.Add(common);
        }

        return command;
    }

    /// <summary>Returns the selected entity.</summary>
    /// <exception cref="UsageException">Nothing is selected, or a combination that has no quotas.</exception>
    public static IReadOnlyList<QuotaEntityPart> Of(ParseResult parsed)
    {
        List<QuotaEntityPart> parts = [];
        foreach ((QuotaEntityType type, Option<string?> name, Option<bool> common) in Types)
        {
            string? given = parsed.GetValue(name);
            bool isDefault = parsed.GetValue(common);
            if (given is not null && isDefault)
                throw new UsageException($"{name.Name} and {common.Name} exclude each other");
            if (given is not null || isDefault)
                parts.Add(QuotaText.PartOf(type, given));
        }

        if (parts.Count == 0)
            throw new UsageException("whose quota? Use --user, --client-id, --ip, or --default-user, --default-client-id, --default-ip");
        return parts.Count > 1 && parts[^1].Type == QuotaEntityType.Ip
            ? throw new UsageException("--ip cannot be combined with users and client ids")
            : parts;
    }
}
