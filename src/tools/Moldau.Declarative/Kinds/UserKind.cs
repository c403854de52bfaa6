using System.Text.Json.Nodes;
using Moldau.Client.Admin;
using Moldau.Declarative.Planning;
using Moldau.Declarative.Yaml;
using Moldau.Security.Sasl.Scram;
using Moldau.ServiceSupport.Patterns;

namespace Moldau.Declarative.Kinds;

/// <summary>Manages the credentials of SCRAM users. An existing one is written again only on request, also for other iterations.</summary>
internal sealed class UserKind : ResourceKind
{
    private const string Noun = "user",
        UsualMechanism = "SCRAM-SHA-512";

    private readonly Declared<User> declared = new(Noun);

    /// <inheritdoc/>
    public override IReadOnlyList<string> Sections => ["users"];

    /// <inheritdoc/>
    public override void Read(YamlFields document, ProblemList problems) => declared.Read(document["users"], problems, static entry =>
        {
            YamlFields fields = entry.Value.AsFields("password", "mechanisms");
            YamlValue? given = fields["mechanisms"];
            (string, int)[] mechanisms = given?.Entries is { Count: > 0 } entries
                ? [.. entries.Select(static each => (MechanismOf(new YamlValue(each.Place) { Text = each.Key }), IterationsOf(each.Value)))]
                :
                [
                    .. (given?.AsList() ?? [])
                        .Select(MechanismOf)
                        .DefaultIfEmpty(UsualMechanism)
                        .Select(static name => (name, ScramMechanism.IterationsMin)),
                ];
            return new User(
                Secret.Read(fields["password"] ?? throw entry.Place.Error("'password' is missing")),
                [.. mechanisms.DistinctBy(static each => each.Item1)]
            );
        });

    /// <inheritdoc/>
    public override async Task PlanAsync(Planner planner)
    {
        if (declared.Count == 0 && !planner.Pruned.Reaches(Noun))
            return;
        ILookup<string, ScramUser> existing = (await planner.Admin.ScramUsers.ListAsync(planner.Cancellation)).ToLookup(static each =>
            each.User
        );
        List<PlanStep> steps = [];
        planner.Problems.ForEach(declared.All, each => steps.AddRange(PlanUser(each.Name, each.Value, [.. existing[each.Name]], planner)));
        var wanted = declared.All.SelectMany(static user => user.Value.Mechanisms.Select(each => (user.Name, each.Name))).ToHashSet();
        ScramUser[] pruned =
        [
            .. from credential in existing.SelectMany(static user => user).OrderBy(static each => each.User, StringComparer.Ordinal)
            where planner.Pruned.Includes(Noun, credential.User) && !wanted.Contains((credential.User, credential.Mechanism))
            select credential,
        ];
        if (pruned.Length > 0)
            steps.AddRange(await PlanDeletionsAsync(pruned, planner));
        steps.ForEach(step => planner.Add(step with { Phase = PlanPhase.Access }));
        if (steps.Count > 0)
            await planner.RequireAlterAsync("users");
    }

    /// <inheritdoc/>
    protected override async Task ExportAsync(ResourceTarget target, Scope scope, JsonObject document)
    {
        IReadOnlyList<ScramUser> all = scope.Reaches(Noun) ? await target.Admin.ScramUsers.ListAsync(target.Cancellation) : [];
        AddMap(
            document,
            "users",
            all.Where(each => scope.Includes(Noun, each.User))
                .GroupBy(static each => each.User)
                .Select(static credentials =>
                {
                    var user = new JsonObject { ["password"] = Secret.Placeholder("MOLDAU_PASSWORD", credentials.Key) };
                    if (credentials.ToArray() is not [{ Mechanism: UsualMechanism, Iterations: ScramMechanism.IterationsMin }])
                        AddMap(user, "mechanisms", credentials.Select(static each => (each.Mechanism, (JsonNode)each.Iterations)));
                    return (credentials.Key, (JsonNode)user);
                })
        );
    }

    private static string MechanismOf(YamlValue name) => name.AsWord(UsualMechanism, "SCRAM-SHA-256");

    private static int IterationsOf(YamlValue number) => number.AsNumber(ScramMechanism.IterationsMin, ScramMechanism.IterationsMax);

    private static bool IsCaller(string user, Planner planner) => planner.Target.Caller == $"User:{user}";

    private static async Task<IEnumerable<PlanStep>> PlanDeletionsAsync(ScramUser[] credentials, Planner planner)
    {
        var ids = await planner.Admin.AccessIds.OfCredentialsAsync(planner.Cancellation);
        return from each in credentials
            let change = new ResourceChange(ChangeAction.Delete, Noun, $"{each.User} ({each.Mechanism})")
            {
                Id = ids[(each.User, each.Mechanism)].FirstOrDefault(),
                Risks = [IsCaller(each.User, planner) ? "you are this user, and may be locked out" : "its password cannot be restored"],
            }
            select new PlanStep([change], () => planner.Admin.ScramUsers.DeleteAsync(each.User, each.Mechanism, planner.Cancellation))
            {
                Request = new CredentialsDeleted(credentials),
            };
    }

    private static List<PlanStep> PlanUser(string name, User user, ScramUser[] existing, Planner planner)
    {
        List<PlanStep> steps = [];
        // The old password must not go on working with a mechanism that the file does not name.
        IEnumerable<(string Name, int)> kept = planner.Pruned.Includes(Noun, name)
            ? []
            : existing.Select(static each => (each.Mechanism, each.Iterations));
        foreach ((string mechanism, int iterations) in user.Mechanisms.UnionBy(kept, static each => each.Item1))
        {
            ScramUser? stored = Array.Find(existing, each => each.Mechanism == mechanism);
            if (stored is not null && !planner.UpdatesSecrets)
            {
                if (stored.Iterations != iterations)
                    planner.Target.Warn($"{user.Password.Place}: '{name}' keeps {stored.Iterations} iterations until secrets are updated");
                continue;
            }

            if (planner.IsDevelopment && !user.Password.Exists)
            {
                planner.Lacks(user.Password.Place, $"the user '{name}', because {user.Password} does not exist");
                break;
            }

            string password = user.Password.Reveal();
            var change = new ResourceChange(stored is null ? ChangeAction.Create : ChangeAction.Update, Noun, $"{name} ({mechanism})")
            {
                Fields = [new FieldChange("password", stored is null ? null : "(hidden)", $"{user.Password}")],
                Risks = stored is not null && IsCaller(name, planner) ? ["you are this user, and your old password stops working"] : [],
            };
            steps.Add(
                new PlanStep([change], () => planner.Admin.ScramUsers.SetAsync(name, password, mechanism, iterations, planner.Cancellation))
                {
                    Request = new PasswordSet(name, IsNew: stored is null),
                }
            );
        }

        return steps;
    }

    private sealed record User(Secret Password, (string Name, int Iterations)[] Mechanisms);
}
