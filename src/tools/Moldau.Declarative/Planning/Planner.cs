using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Declarative.Kinds;
using Moldau.Metadata.Policies;
using Moldau.Security;
using Moldau.ServiceSupport.Patterns;

namespace Moldau.Declarative.Planning;

/// <summary>Compares what is declared with a cluster, and has the cluster validate the differences. Changes nothing. Used once.</summary>
internal sealed class Planner(ResourceTarget target, ResourceFiles files)
{
    private const int ChecksAtOnce = 64;

    private readonly List<PlanStep> steps = [];
    private readonly List<(Func<Task> Run, Func<KafkaException, ResourceException> Explain)> checks = [];

    public ResourceTarget Target => target;

    public ResourceFiles Files => files;

    public AdminClient Admin => target.Admin;

    public CancellationToken Cancellation => target.Cancellation;

    public ProblemList Problems { get; } = new();

    /// <summary>Gets the changes that are planned so far: all of them, once the checks run.</summary>
    public IEnumerable<ResourceChange> Changes => steps.SelectMany(static step => step.Changes);

    /// <summary>Gets the names of mirrors by the topics that they copy, have copied, or will copy after this plan.</summary>
    public Dictionary<string, string> MirrorTopics { get; } = [];

    /// <summary>Gets or sets the topic policies before and after this plan; null if it manages none.</summary>
    public (TopicPolicies Before, TopicPolicies After)? Policies { get; set; }

    /// <inheritdoc cref="ResourcePlan.Drift"/>
    public List<string> Drift { get; } = [];

    /// <summary>
    /// Gets the resources that are deleted unless they are declared. Those that the files name as unmanaged are not among them.
    /// </summary>
    public Scope Pruned
    {
        get;
        init => field = value.Without(files.Strimzi.Unmanaged);
    } = Scope.Nothing;

    /// <summary>Gets whether existing secrets are written again. Brokers do not return them, so they cannot be compared.</summary>
    public bool UpdatesSecrets { get; init; }

    /// <summary>
    /// Gets whether the cluster is one for tests or development. The files of production then work there too: what it cannot have is
    /// reduced or left out, with a warning.
    /// </summary>
    public bool IsDevelopment { get; init; }

    /// <exception cref="ResourceException">A resource does not fit the cluster, or the cluster would refuse a change.</exception>
    /// <exception cref="KafkaException">The cluster cannot be read.</exception>
    public async Task<ResourcePlan> PlanAsync()
    {
        string cluster = (await target.DescribeAsync()).ClusterId;
        foreach ((Place place, string[] ids) in files.Pins.Where(pin => !IsDevelopment && !pin.Ids.Contains(cluster)))
            Problems.Add(place.Error($"the file is for the cluster {string.Join(" or ", ids)}, and {target.Address} is in {cluster}"));
        Problems.ThrowIfAny();
        if (!IsDevelopment && files.Pins is [var first, ..] && ResourceFiles.WarningOfPin(cluster) is { } warning)
            target.Warn($"{first.Place}: {warning}");
        foreach (ResourceKind kind in files.Kinds)
            await kind.PlanAsync(this);
        foreach (var some in checks.Chunk(ChecksAtOnce))
        {
            foreach (ResourceException? problem in await Task.WhenAll(some.Select(static check => TryAsync(check.Run, check.Explain))))
            {
                if (problem is not null)
                    Problems.Add(problem);
            }
        }

        Problems.ThrowIfAny();
        return new ResourcePlan(
            cluster,
            [.. steps.OrderBy(static step => (step.Phase, step.Changes[0].Action == ChangeAction.Delete))],
            Drift
        );
    }

    public void Add(PlanStep step) => steps.Add(step);

    public void Add(ResourceChange change, Func<Task> run, PlannedRequest? request = null) =>
        steps.Add(new PlanStep([change], run) { Request = request });

    /// <summary>Returns whether the plan creates a resource.</summary>
    public bool Creates(string kind, string name) =>
        Changes.Any(change => (change.Action, change.Kind, change.Name) == (ChangeAction.Create, kind, name));

    /// <summary>Adds a request that only validates. Its refusal is a problem at a place.</summary>
    public void Check(Place place, Func<Task> validate) => Check(validate, refusal => place.Error(refusal.Message));

    /// <summary>Adds a request that only validates, with the function that explains its refusal.</summary>
    public void Check(Func<Task> validate, Func<KafkaException, ResourceException> explain) => checks.Add((validate, explain));

    /// <summary>Checks that the caller may change users and ACLs, whose requests cannot only validate.</summary>
    public async Task RequireAlterAsync(string what)
    {
        if (!(await Admin.Acls.ClusterOperationsAsync(Cancellation)).Contains(AclOperation.Alter))
            Problems.Add(new ResourceException($"changing {what} needs alter on the cluster"));
    }

    /// <summary>
    /// Returns what tells the present values of some configs from the same values after a later change, so that a code of consent is used
    /// up. Empty if the broker does not tell.
    /// </summary>
    /// <param name="resource">The topic, the broker or the cluster.</param>
    /// <param name="changes">The changes of the configs.</param>
    /// <param name="broker">The broker to ask; null or negative for the first one. Each has its own answer.</param>
    public async Task<string> IdOfConfigsAsync(ConfigResource resource, List<SettingChange> changes, int? broker)
    {
        int asked = broker >= 0 ? broker.Value : (await target.DescribeAsync()).Brokers.Min(static each => each.Id);
        IEnumerable<string> keys = changes.Select(static each => each.Request.Name);
        return await Admin.Configs.LastChangeAsync(asked, resource, keys, Cancellation) is { } offset ? $"@{offset}" : "";
    }

    /// <summary>Reports something that the cluster lacks: a problem, or in development a warning.</summary>
    public void Lacks(Place place, string what)
    {
        if (IsDevelopment)
            target.Warn($"{place}: skipped: {what}");
        else
            Problems.Add(place.Error(what));
    }

    private static async Task<ResourceException?> TryAsync(Func<Task> validate, Func<KafkaException, ResourceException> explain)
    {
        try
        {
            await validate();
            return null;
        }
        catch (KafkaException refusal) when (refusal is not (KafkaConnectionException or KafkaTimeoutException) && !refusal.IsRetriable)
        {
            return explain(refusal);
        }
        catch (ResourceException problem)
        {
            return problem;
        }
    }
}
