using System.Globalization;
using Moldau.Client.Admin;
using Moldau.Operations;
using Moldau.Operations.Checks;
using Moldau.Operations.Permissions;
using Moldau.Protocol;
using Moldau.Web.Forms;
using Moldau.Web.Markup;

namespace Moldau.Web.Actions;

/// <summary>Sets, changes and removes the quotas of users, client ids and addresses.</summary>
internal static class QuotaActions
{
    private const string Section = "users",
        OfAddresses = "connection_creation_rate";

    private static readonly (string Field, QuotaEntityType Type)[] Parts =
    [
        ("user", QuotaEntityType.User),
        ("client-id", QuotaEntityType.ClientId),
        ("ip", QuotaEntityType.Ip),
    ];

    private static readonly Field Quota = new("quota", "Quota", FieldKind.Choice)
    {
        IsWide = true,
        Options =
        [
            ("producer_byte_rate", "producer_byte_rate: bytes written in a second"),
            ("consumer_byte_rate", "consumer_byte_rate: bytes read in a second"),
            ("request_percentage", "request_percentage: percent of a thread's time"),
            ("controller_mutation_rate", "controller_mutation_rate: changes of partitions in a second"),
            (OfAddresses, $"{OfAddresses}: connections of an address in a second"),
        ],
    };

    private static readonly Field Limit = new("limit", "Limit")
    {
        Placeholder = "10M, or none",
        Errors = [ErrorCode.InvalidRequest, ErrorCode.InvalidConfig],
    };

    // The text of an entity is for people. Names can contain anything, so its digest identifies it.
    private static readonly Field[] Subjects = [Field.Subject("quota", "Quota"), Field.Subject("of", "of"), Field.Subject("entity")];

    public static Form Set { get; } =
        new(
            "set-quota",
            "Set quota",
            "Set",
            SetAsync,
            new Field("user", "User") { IsName = true },
            new("client-id", "Client id") { IsName = true },
            new("ip", "IP address"),
            Quota,
            Limit
        )
        {
            Section = Section,
            Emphasis = Emphasis.Primary,
            Hint =
                $"Name a user, a client id or both, or an IP address. {QuotaText.Default} stands for all that have no quota of their own.",
        };

    public static Form Change { get; } =
        new("change-quota", "Change quota", "Set", ChangeAsync, [.. Subjects, Limit with { IsRequired = true }]) { Section = Section };

    public static Form Remove { get; } =
        new(
            "remove-quota",
            "Remove quota",
            "Remove",
            static async form => await ApplyAsync(form, await FindAsync(form), form["quota"], null),
            Subjects
        )
        {
            Section = Section,
            Emphasis = Emphasis.Danger,
        };

    /// <summary>Returns the content of <see cref="Change"/> and <see cref="Remove"/>.</summary>
    public static FormValues ValuesOf(ClientQuota quota, string key) =>
        new(
            ("quota", key),
            ("of", QuotaText.Of(quota.Entity)),
            ("entity", DigestOf(quota.Entity)),
            ("limit", quota.Values[key].ToString("0.######", CultureInfo.InvariantCulture))
        );

    private static Task<Outcome> SetAsync(FormRequest form)
    {
        string quota = form.Chosen(Quota);
        QuotaEntityPart[] entity =
        [
            .. from part in Parts
            let name = part.Type == QuotaEntityType.Ip ? form[part.Field] : form.Exact(part.Field)
            where name.Length > 0
            select QuotaText.PartOf(part.Type, name),
        ];
        bool hasAddress = form["ip"].Length > 0;
        if (entity.Length == 0)
            throw PageRequest.Mistake("user", $"Whose quota? Name a user, a client id or an IP address, or type {QuotaText.Default}.");
        if (hasAddress && entity.Length > 1)
            throw PageRequest.Mistake("ip", "An IP address cannot be combined with a user or a client id.");
        if (hasAddress != (quota == OfAddresses))
            throw PageRequest.Mistake("quota", $"{OfAddresses} is the quota of IP addresses, and their only one.");
        return ApplyAsync(form, entity, quota, LimitOf(form, quota));
    }

    private static async Task<Outcome> ChangeAsync(FormRequest form)
    {
        double? limit = LimitOf(form, form["quota"]);
        return await ApplyAsync(form, await FindAsync(form), form["quota"], limit);
    }

    private static double? LimitOf(FormRequest form, string quota) =>
        form.Parse("limit", text => text.Length == 0 ? null : QuotaText.Limit(quota, text));

    private static async Task<IReadOnlyList<QuotaEntityPart>> FindAsync(FormRequest form) =>
        (await form.Cluster.Admin.Quotas.ListAsync(form.Cluster.Cancellation))
            .FirstOrDefault(each => DigestOf(each.Entity) == form["entity"] && each.Values.ContainsKey(form["quota"]))
            ?.Entity
        ?? throw new PageException(404, "There is no such quota. Somebody may have removed it.");

    private static async Task<Outcome> ApplyAsync(FormRequest form, IReadOnlyList<QuotaEntityPart> entity, string quota, double? limit)
    {
        IClusterAccess cluster = form.Cluster;
        Dictionary<string, double?> change = new(StringComparer.Ordinal) { [quota] = limit };
        await form.CheckAsync(async check =>
        {
            // A change that the cluster refuses needs no warning.
            await cluster.Admin.Quotas.AlterAsync(entity, change, validateOnly: true, cluster.Cancellation);
            await QuotaCheck.BeforeChangeAsync(check, entity, change, QuotaNotation.Form);
        });
        await cluster.Admin.Quotas.AlterAsync(entity, change, cancellation: cluster.Cancellation);
        string result = limit?.ToString("#,0.######", CultureInfo.InvariantCulture) ?? "not limited";
        return await form.ReadBackAsync("quotas", $"{quota} of {Names.Shown(QuotaText.Of(entity))} is {result}.", async () =>
            (
                (await cluster.Admin.Quotas.DescribeAsync(entity, cluster.Cancellation)).TryGetValue(quota, out double now)
                    ? now
                    : (double?)null
            ) == limit
        );
    }

    private static string DigestOf(IEnumerable<QuotaEntityPart> entity) =>
        Form.Digest(
            entity.OrderBy(static part => part.Type).Select(static part => part.Name is null ? $"{part.Type}" : $"{part.Type}={part.Name}")
        );
}
