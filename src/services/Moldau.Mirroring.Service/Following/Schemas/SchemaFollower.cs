using Moldau.Client.Admin;
using Moldau.Registry;
using Moldau.Registry.Store;
using Moldau.Runtime;
using Moldau.Security;

namespace Moldau.Mirroring.Service.Following.Schemas;

/// <summary>Copies schemas by <see cref="SchemaImport"/>. It writes <c>_schemas</c> as any registry of this cluster does.</summary>
/// <param name="source">Where the schemas are.</param>
internal sealed class SchemaFollower(SchemaSource source) : IFollower
{
    public const string LogCategory = "Moldau";

    private static readonly SchemaRegistry Empty = new(new RegistryOptions());

    private readonly NamePatterns subjects = MirrorDefinition.SelectingSubjects(source.Subjects);
    private ISchemaReader? reader;
    private SchemaTopic? topic;
    private volatile SchemaRegistry? local;
    private ImportStep latest = new([], 0, [], []);

    // The registries when all was last found copied, while these topics had ended.
    private (SchemaRegistry Source, SchemaRegistry Here, ImportStep Step)? settled;
    private HashSet<string> ended = [];

    /// <inheritdoc/>
    public CopiedKind Kind => CopiedKind.Schema;

    /// <summary>Gets the ids in the records that wait, which matter for a registry with a URL.</summary>
    public UsedIds Used { get; } = new();

    /// <inheritdoc/>
    /// <remarks>Records wait for the next pass. Hosted registries limit the rate of requests.</remarks>
    public TimeSpan RestAfter(TimeSpan pass) =>
        TimeSpan.FromMilliseconds(Math.Clamp(pass.TotalMilliseconds, source.Url is null ? 50 : 200, 1000));

    /// <summary>Returns whether this cluster's registry had an id when it was last read. Thread-safe.</summary>
    public bool Has(int id) =>
        local?.Handle(new RegistryRequest("GET", FormattableString.Invariant($"/schemas/ids/{id}"))).Response.Status == 200;

    /// <inheritdoc/>
    public async Task<FollowerResult> PassAsync(FollowerPass pass, CancellationToken cancellation)
    {
        MirrorHost host = pass.Host;
        reader ??= source.Url is null
            ? new SchemaTopicReader()
            : new RegistryReader(new RegistryApi(host, pass.Mirror.Definition), subjects, Used, host.Time);
        var findings = new Findings(Kind);
        long? asOfMs = null;
        if (await reader.ReadAsync(pass, cancellation) is { } there)
        {
            HashSet<string> now = [.. pass.StateLog.State.Endings.Keys.Except(pass.Topics.Select(static each => each.Name))];
            if (!now.SetEquals(ended))
                (ended, settled) = (now, null);
            var scope = new ImportScope(subjects.Includes, subjects.Includes(null), now.Contains, new OwnerAccess(host, pass.Mirror.Owner));
            latest = await ImportAsync(host, there, scope, cancellation);
            asOfMs = reader.AsOfMs;
            if (reader is RegistryReader { Swept: { } sweep })
                NoteCopied(sweep, findings);
            findings.SkipUnmatched(subjects, SchemaImport.SubjectsOf(there), MirrorDefinition.SelectingSubjects);
        }
        else if (pass.Final.Count > 0)
            findings.Wait("the source's schema registry is being read");
        else
            findings.Skip("*", "the source's schema registry is being read");
        foreach ((string subject, string reason) in latest.Problems)
        {
            findings.Refuse(subject, reason);
            // Only the records tell which schemas a topic uses.
            if (pass.Final.Count > 0)
                findings.Wait($"the subject '{subject}' is not copied: {reason}");
        }

        foreach ((string subject, int version) in latest.Surplus)
            findings.Refuse(subject, $"its latest version here is {version}, which the source does not have");
        foreach ((string subject, int id) in latest.Collisions)
            findings.Skip(subject, $"it is left out, and records with its id {id} would be read with another schema here");
        return findings.ToResult(latest.Versions) with { AsOfMs = asOfMs };
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (reader is not null)
            await reader.DisposeAsync();
        if (topic is not null)
            await topic.DisposeAsync();
    }

    private void NoteCopied(RegistrySweep sweep, Findings findings)
    {
        Used.Copied(sweep);
        foreach (int id in sweep.Unselected.Order())
            findings.Skip(FormattableString.Invariant($"id {id}"), "copied records use it, and --subjects selects none of its subjects");
    }

    private async Task<ImportStep> ImportAsync(MirrorHost host, SchemaRegistry there, ImportScope scope, CancellationToken cancellation)
    {
        if (topic is null)
        {
            // Reading creates the topic.
            if (host.Image.Topics.Find(SchemaLog.Topic) is null && await PlanAsync(Empty) is { Records.Count: 0 } nothing)
                return nothing;
            var logger = host.Here.Cluster.Options.LoggerFactory.CreateLogger(LogCategory);
            topic = new SchemaTopic(host.Here, Limits.RequestTime, new RegistryOptions(), host.Scheduler, logger);
            topic.Start();
        }

        while (true)
        {
            SchemaRegistry here = local = await topic.ReadAsync(cancellation);
            if (settled is var (lastThere, lastHere, last) && (lastThere, lastHere) == (there, here))
                return last;
            ImportStep step = await PlanAsync(here);
            if (step.Records.Count == 0)
            {
                settled = step.Problems.Count == 0 ? (there, here, step) : null;
                return step;
            }

            await topic.WriteAsync(now => (now == here ? step : SchemaImport.Plan(there, now, scope)).Records, cancellation);
        }

        Task<ImportStep> PlanAsync(SchemaRegistry here) =>
            host.Scheduler.ComputeOn("schema registry", () => SchemaImport.Plan(there, here, scope));
    }

    // Subjects have the permissions of their topics (docs/design/services.md#subjects).
    private sealed class OwnerAccess(MirrorHost host, string owner) : IRegistryAccess
    {
        public bool Allows(RegistryPermission permission) =>
            host.Allows(
                owner,
                SchemaTopic.OperationOf(permission),
                permission.Topic is null ? ResourceType.Cluster : ResourceType.Topic,
                permission.Topic ?? AclEntry.ClusterName
            );

        public string Explain(RegistryPermission missing) =>
            $"the mirror's owner {owner} lacks '{AclText.Of(SchemaTopic.OperationOf(missing))}' on the "
            + (missing.Topic is null ? "cluster" : $"topic {missing.Topic}");
    }
}
