using Moldau.Client.Admin;
using Moldau.Operations;
using Moldau.Operations.Checks;
using Moldau.Operations.Formats;
using Moldau.Operations.Permissions;
using Moldau.Protocol;
using Moldau.Security.Sasl;
using Moldau.Web.Forms;
using Moldau.Web.Markup;

namespace Moldau.Web.Actions;

/// <summary>Adds and deletes SCRAM users, and changes their passwords.</summary>
internal static class UserActions
{
    private const string Section = "users";

    private static readonly Field User = new("user", "User") { IsRequired = true, Errors = [ErrorCode.UnacceptableCredential] };

    private static readonly Field Mechanism = new("mechanism", "Mechanism", FieldKind.Choice)
    {
        Options =
        [
            ("", $"those of the user, or {SaslMechanisms.ScramSha512}"),
            (SaslMechanisms.ScramSha512, SaslMechanisms.ScramSha512),
            (SaslMechanisms.ScramSha256, SaslMechanisms.ScramSha256),
        ],
    };

    public static Form Add { get; } =
        new(
            "add-user",
            "Add user or set password",
            "Save",
            AddAsync,
            User,
            new("password", "Password", FieldKind.Password) { IsRequired = true },
            Mechanism
        )
        {
            Section = Section,
            Emphasis = Emphasis.Primary,
            Hint = "A new password replaces that of each mechanism that the user has.",
        };

    /// <summary>Gets the form that deletes a user with the ACLs and quotas, which the next user of this name would get.</summary>
    public static Form Delete { get; } =
        new(
            "delete-user",
            "Delete user",
            "Delete the user with all ACLs and quotas",
            DeleteAsync,
            User,
            Field.Confirmation("the name again")
        )
        {
            Section = Section,
            Emphasis = Emphasis.Danger,
        };

    private static async Task<Outcome> AddAsync(FormRequest form)
    {
        string name = form.Required("user"),
            password = form.Required("password");
        string? mechanism = form.Chosen(Mechanism) is { Length: > 0 } chosen ? chosen : null;
        IReadOnlyList<ScramUser> known = await ListAsync(form.Cluster);
        await form.CheckAsync(check => UserCheck.BeforePasswordAsync(check, known, name));
        ScramUser[] credentials = UserPassword.Plan(known, name, mechanism, iterations: null);
        await UserPassword.SetAsync(form.Cluster, credentials, password);
        string result = known.Any(each => each.User == name) ? "has a new password for" : "is added, with",
            mechanisms = string.Join(" and ", credentials.Select(static each => each.Mechanism));
        return await form.ReadBackAsync(Section, $"User {Names.Shown(name)} {result} {mechanisms}.", async () =>
            !credentials.Except(await ListAsync(form.Cluster)).Any()
        );
    }

    private static async Task<Outcome> DeleteAsync(FormRequest form)
    {
        IClusterAccess cluster = form.Cluster;
        string name = form.Confirmed("user");
        IReadOnlyList<ScramUser> known = await ListAsync(cluster);
        ScramUser[] credentials = [.. known.Where(each => each.User == name)];
        UserRemnants left = await UserRemnants.FindToDeleteAsync(cluster, name);
        string advice = UserCheck.FindSimilar(known, name) is { } similar ? $". Is '{Names.Shown(similar)}' meant? Names are exact" : "";
        if (credentials.Length == 0 && left.IsEmpty)
            throw PageRequest.Mistake("user", $"There is no user '{Names.Shown(name)}'{advice}.", 404);
        await form.CheckAsync(check =>
        {
            if (credentials.Length == 0)
                check.Warn($"'{Names.Shown(name)}' is no SCRAM user, so only the ACLs and quotas of this name are deleted{advice}");
            return UserCheck.BeforeDeletionAsync(check, known, credentials);
        });
        foreach (ScramUser user in credentials)
            await cluster.Admin.ScramUsers.DeleteAsync(name, user.Mechanism, cluster.Cancellation);
        await left.DeleteAsync(cluster, isDryRun: false, static _ => { });
        string deleted =
            $"{Numbers.Of(credentials.Length, "credential")}, {Numbers.Of(left.Permissions.Count, "ACL")} and {Numbers.Of(left.Quotas.Count, "quota")}";
        return await form.ReadBackAsync(Section, $"Deleted {deleted} of user {Names.Shown(name)}.", async () =>
            (await ListAsync(cluster)).All(each => each.User != name) && (await UserRemnants.FindAsync(cluster, name)).IsEmpty
        );
    }

    private static Task<IReadOnlyList<ScramUser>> ListAsync(IClusterAccess cluster) =>
        cluster.Admin.ScramUsers.ListAsync(cluster.Cancellation);
}
