using System.CommandLine;
using Moldau.Client;
using Moldau.Commands.Connectors;
using Moldau.Declarative;
using Moldau.Declarative.Kinds;
using Moldau.Declarative.Planning;
using Moldau.Operations;
using Moldau.Operations.Checks;
using Moldau.Operations.Connectors;
using Moldau.Operations.Formats;
using Moldau.Operations.Mirrors;
using Moldau.Operations.Registries;
using Moldau.Operations.Tables;
using Moldau.Output;
using Moldau.ServiceSupport.Patterns;
using Moldau.Tables;

namespace Moldau.Commands.Resources;

/// <summary><c>moldau apply</c>.</summary>
internal static class ApplyCommand
{
    private static readonly Option<string[]> Files = new("--file", "-f")
    {
        Description = "A YAML file, a folder of them, or - for standard input. Strimzi's KafkaTopic and KafkaUser work too. Repeatable.",
        HelpName = "PATH",
        Required = true,
    };

    private static readonly Option<bool> Check = new("--check")
    {
        Description = $"As --dry-run, but exit with {ExitCode.Drift} if the cluster differs from the files.",
    };
    private static readonly Option<bool> Prune = new("--prune")
    {
        Description = "Delete the resources within --scope that the files do not declare.",
    };
    private static readonly Option<string[]> Scopes = ResourceSession.ScopeOption("What --prune may delete");
    private static readonly Option<bool> UpdateSecrets = new("--update-secrets")
    {
        Description = "Write the passwords and secret configs that exist already.",
    };

    private static readonly Option<string> Secrets = new("--secrets")
    {
        Description = "The folder with the passwords of Strimzi's users, as SECRET/KEY.",
        HelpName = "DIR",
        DefaultValueFactory = static _ => "secrets",
    };

    public static Command Create()
    {
        var command = new Command(
            "apply",
            "Make teams, topics, policies, configs, users, ACLs, roles, quotas, schemas, tables and mirrors match YAML files."
        )
        {
            Files,
            DryRun.Option,
            Check,
            Prune,
            Scopes,
            UpdateSecrets,
            Secrets,
            Confirmation.Consent,
            Confirmation.Yes,
        };
        // Mistakes in the files are reported without a cluster.
        return Session
            .SetAction(ResourceSession.AddOptions(command), RunAsync, connects: static _ => false)
            .WithExamples(
                "moldau apply -f cluster.yaml --dry-run",
                "moldau apply -f cluster.yaml",
                "moldau apply -f billing --prune --scope 'billing-*' --yes"
            );
    }

    private static async Task<int> RunAsync(Session session)
    {
        ParseResult parsed = session.Parsed;
        string[] scopes = parsed.GetValue(Scopes)!;
        if (parsed.GetValue(Prune) != scopes.Length > 0)
            throw new UsageException("--prune and --scope go together: --scope names what may be deleted, such as 'billing-*' or '*'");
        Confirmation.ThrowIfAmbiguous(parsed);
        Scope pruned = ResourceSession.ScopeOf(scopes);
        using ConnectApi? connect = ConnectAddress.Find(parsed);
        var files = new ResourceFiles(
            ResourceKind.All(new TableKind(), new MirrorKind(), new ConnectorKind(connect)),
            Terminal.Warning,
            parsed.GetValue(Secrets)!
        )
        {
            OpenInput = Console.OpenStandardInput,
        };
        files.Strimzi.HasConnect = connect is not null;
        files.Read(parsed.GetValue(Files)!);
        using RegistryApi? registry = ResourceSession.FindRegistry(session);
        await session.Client.ConnectAsync(session.Cancellation);
        Task<ResourcePlan> PlanAsync(Action<string> warn) =>
            new Planner(ResourceSession.TargetOf(session, registry) with { Warn = warn }, files)
            {
                Pruned = pruned,
                UpdatesSecrets = parsed.GetValue(UpdateSecrets),
            }.PlanAsync();

        ResourcePlan plan = await PlanAsync(Terminal.Warning);
        if (!session.Json)
            Show(session, plan);
        await PlanCheck.RunAsync(session.Check, plan);
        try
        {
            if (parsed.GetValue(Check))
                return plan.Changes.Count + plan.Drift.Count > 0 ? ExitCode.Drift : ExitCode.Success;
            if (plan.Changes.Count == 0 || DryRun.IsRequested(session))
                return ExitCode.Success;
            return await HasConsentAsync(session, plan, () => PlanAsync(static _ => { }))
                ? await ApplyAsync(session, plan)
                : ExitCode.Failure;
        }
        finally
        {
            if (session.Json)
                JsonText.Write(plan.ToJson());
        }
    }

    private static void Show(Session session, ResourcePlan plan)
    {
        string scope = session.Parsed.GetValue(Scopes) is [_, ..] patterns ? $", pruning '{string.Join("' '", patterns)}'" : "",
            heading =
                $"Cluster: {plan.ClusterId} at {string.Join(',', session.Options.BootstrapServers)}\n"
                + $"Files: {string.Join(", ", session.Parsed.GetValue(Files)!)}{scope}";
        // Scripts compare the output with "No changes."
        (plan.Changes.Count == 0 ? Console.Error : Console.Out).WriteLine(Terminal.Printable(heading));
        Console.Out.WriteLine(Terminal.Printable(string.Join('\n', plan.Lines())));
    }

    /// <exception cref="UsageException">Nobody can answer, and the options do not consent to this plan.</exception>
    private static async Task<bool> HasConsentAsync(Session session, ResourcePlan plan, Func<Task<ResourcePlan>> planAgain)
    {
        if (plan.Risks.Count == 0 || session.Parsed.GetValue(Confirmation.Yes))
            return true;
        if (plan.Consent is null && (session.IsSpecified(Confirmation.Consent) || Console.IsInputRedirected))
            throw new UsageException($"nothing was changed: {plan.WhyNoCode}. Answer at a terminal, or pass --yes to this run only");
        if (Confirmation.HasConsent(session.Parsed, plan.Code, "the changes marked with ! need"))
            return true;
        bool agrees = await Confirmation.AskAsync(
            session.Parsed,
            $"Make the changes marked with !, and all others, on the cluster {plan.ClusterId}?",
            session.Cancellation
        );
        // The question may have been open for hours.
        if (agrees && (await planAgain()).Code == plan.Code)
            return true;
        Terminal.Error(
            agrees ? "nothing was changed: the cluster has changed since the plan. Run the command again" : "nothing was changed"
        );
        return false;
    }

    private static async Task<int> ApplyAsync(Session session, ResourcePlan plan)
    {
        try
        {
            await plan.ApplyAsync();
        }
        catch (Exception failure) when (failure is KafkaException or TableException or OperationCanceledException)
        {
            int code = Failures.Report(failure is TableException ? new IOException(failure.Message) : failure);
            Terminal.Error(
                $"stopped after {plan.Applied} of {Numbers.Count(plan.Changes.Count, "change")}. Another run continues from there"
            );
            return code;
        }

        if (!session.Json)
            Console.Out.WriteLine("Applied.");
        return ExitCode.Success;
    }
}
