using System.Text.Json.Nodes;
using Moldau.Declarative.Kinds;
using Moldau.Declarative.Planning;
using Moldau.Declarative.Yaml;
using Moldau.ServiceSupport.Patterns;

namespace Moldau.Declarative;

/// <summary>Gives a cluster for tests or development the resources of files that may be those of production.</summary>
internal sealed class DevelopmentStart
{
    private readonly ResourceFiles files;

    /// <summary>Reads the files, so that a mistake starts no node.</summary>
    /// <param name="paths">The files and folders.</param>
    /// <param name="tables">The kind for tables; null if the host writes none.</param>
    /// <param name="warn">Called for what is left out.</param>
    /// <exception cref="ResourceException">A file is missing or invalid.</exception>
    public DevelopmentStart(IEnumerable<string> paths, ResourceKind? tables, Action<string> warn)
    {
        files = new ResourceFiles(
            ResourceKind.All(
                tables ?? new Skipped("tables", "this cluster has no worker for tables", warn),
                new Skipped("mirrors", "a cluster for development copies nothing from the sources of production", warn),
                new Skipped("connectors", "they would reach the systems of production; use 'moldau apply --connect'", warn)
            ),
            warn
        );
        files.Read(paths);
    }

    /// <summary>
    /// Applies the files. Nobody can consent here, so that a cluster with earlier data is never changed in a way that needs it.
    /// </summary>
    /// <exception cref="ResourceException">A resource does not fit the cluster, or a change needs consent.</exception>
    public async Task ApplyAsync(ResourceTarget target)
    {
        bool isEmpty = (await target.Admin.Topics.ListAsync(target.Cancellation)).All(static topic => topic.Name.StartsWith('_'));
        ResourcePlan plan = await new Planner(target, files) { IsDevelopment = true }.PlanAsync();
        if (!isEmpty && plan.Risks is [_, ..] risks)
            throw new ResourceException(
                $"{string.Join('\n', risks)}\nStart without the files and run 'moldau apply', or remove the data directory"
            );
        foreach (string drift in plan.Drift)
            target.Warn(drift);
        await plan.ApplyAsync();
    }

    private sealed class Skipped(string section, string reason, Action<string> warn) : ResourceKind
    {
        public override IReadOnlyList<string> Sections => [section];

        public override void Read(YamlFields document, ProblemList problems)
        {
            if (document[section] is { } declared)
                warn($"{declared.Place}: skipped: {reason}");
        }

        public override Task PlanAsync(Planner planner) => Task.CompletedTask;

        protected override Task ExportAsync(ResourceTarget target, Scope scope, JsonObject document) => Task.CompletedTask;
    }
}
