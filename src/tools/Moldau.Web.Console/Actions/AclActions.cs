using Moldau.Client.Admin;
using Moldau.Operations;
using Moldau.Operations.Checks;
using Moldau.Operations.Permissions;
using Moldau.Security;
using Moldau.Web.Forms;
using Moldau.Web.Markup;

namespace Moldau.Web.Actions;

/// <summary>Adds and removes ACLs.</summary>
internal static class AclActions
{
    private const string Section = "users";

    private static readonly Field Permission = new("permission", "Permission", FieldKind.Choice)
    {
        Options = [("allow", "allow"), ("deny", "deny")],
    };

    public static Form Add { get; } =
        new(
            "add-permission",
            "Add ACL",
            "Add",
            AddAsync,
            new Field("user", "User")
            {
                IsRequired = true,
                IsName = true,
                Placeholder = "alice, Role:billing or *",
            },
            new("operation", "Operation") { IsRequired = true, Placeholder = "read, write" },
            new("resource", "Resource")
            {
                IsRequired = true,
                IsName = true,
                IsWide = true,
                Placeholder = "topic:orders, topic:team-*, group:*",
            },
            new("host", "Host") { Placeholder = "everywhere" },
            Permission
        )
        {
            Section = Section,
        };

    // The text of a resource does not tell a prefix from a name that ends with an asterisk, so the pattern is a subject too.
    public static Form Remove { get; } =
        new(
            "delete-permission",
            "Remove ACL",
            "Remove",
            RemoveAsync,
            Field.Subject("user", "User"),
            Field.Subject("permission", "Permission"),
            Field.Subject("operation", "Operation"),
            Field.Subject("resource", "Resource"),
            Field.Subject("host", "Host"),
            Field.Subject("pattern")
        )
        {
            Section = Section,
            Emphasis = Emphasis.Danger,
        };

    /// <summary>Returns the subjects of <see cref="Remove"/>.</summary>
    public static (string Name, string Value)[] SubjectsOf(AclEntry entry) =>
        [
            ("user", entry.Principal),
            ("permission", entry.Permission == AclPermission.Deny ? "deny" : "allow"),
            ("operation", AclText.Of(entry.Operation)),
            ("resource", AclText.ResourceOf(entry)),
            ("host", entry.Host),
            ("pattern", $"{entry.Pattern}"),
        ];

    private static async Task<Outcome> AddAsync(FormRequest form)
    {
        IClusterAccess cluster = form.Cluster;
        string principal = AclText.Principal(form.Required("user"));
        IReadOnlyList<AclOperation> operations = form.Parse("operation", AclArguments.OperationsOf);
        (ResourceType type, string name, PatternType pattern) = form.Parse("resource", _ =>
            AclArguments.Resource(form.Required("resource").TrimStart())
        );
        AclEntry[] entries =
        [
            .. operations.Select(operation => new AclEntry(type, name, principal, operation)
            {
                Pattern = pattern,
                Host = HostOf(form),
                Permission = form.Chosen(Permission) == "deny" ? AclPermission.Deny : AclPermission.Allow,
            }),
        ];
        Validate(form, entries[0]);
        await form.CheckAsync(check => AclCheck.BeforeAdditionAsync(check, entries, areLiteral: false));
        await cluster.Admin.Acls.CreateAsync(entries, cluster.Cancellation);
        return await form.ReadBackAsync(form.Back ?? Section, $"Added: {string.Join("; ", entries.Select(AclText.Of))}.", async () =>
            !entries.Except(await ListAsync(cluster, principal)).Any()
        );
    }

    // Checks can be skipped, but an invalid entry is always refused. The fields are added one by one, so that the cause is known.
    private static void Validate(FormRequest form, AclEntry entry)
    {
        AclEntry anywhere = entry with { Host = "*" },
            anything = anywhere with { ResourceName = "*", Pattern = PatternType.Literal };
        foreach ((string field, AclEntry part) in new[] { ("user", anything), ("resource", anywhere), ("host", entry) })
            form.Parse(field, _ => AclArguments.Validate([part], areLiteral: false));
    }

    private static async Task<Outcome> RemoveAsync(FormRequest form)
    {
        IClusterAccess cluster = form.Cluster;
        string principal = AclText.Principal(form.Required("user"));
        AclEntry entry = (await ListAsync(cluster, principal)).FirstOrDefault(IsNamed)
            ?? throw new PageException(404, "There is no such ACL. Somebody may have removed it.");
        await form.CheckAsync(check => AclCheck.BeforeDeletionAsync(check, () => Task.FromResult<IReadOnlyList<AclEntry>>([entry])));
        await cluster.Admin.Acls.DeleteAsync(AclText.Exactly(entry), cluster.Cancellation);
        return await form.ReadBackAsync(form.Back ?? Section, $"Removed: {AclText.Of(entry)}.", async () =>
            !(await ListAsync(cluster, principal)).Contains(entry)
        );

        bool IsNamed(AclEntry each) =>
            AclText.Of(each.Operation) == form["operation"]
            && AclText.ResourceOf(each) == form.Exact("resource")
            && each.Host == HostOf(form)
            && (each.Permission == AclPermission.Deny) == (form["permission"] == "deny")
            && (form["pattern"].Length == 0 || form["pattern"] == $"{each.Pattern}");
    }

    private static string HostOf(FormRequest form) => form["host"] is { Length: > 0 } host ? host : "*";

    private static Task<IReadOnlyList<AclEntry>> ListAsync(IClusterAccess cluster, string principal) =>
        cluster.Admin.Acls.DescribeAsync(new AclFilter { Principal = principal }, cluster.Cancellation);
}
