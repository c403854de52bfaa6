using System.Diagnostics;
using Moldau.Processes;

namespace Moldau.Cli.Tests.Deployment.Charts;

/// <summary>Runs <c>helm</c> with the kubeconfig in a folder of the test, and without any setting of the user.</summary>
internal sealed class Helm(string folder)
{
    /// <summary>The option with the one value that the chart requires.</summary>
    public const string Image = "--set=image.repository=moldau";

    /// <summary>Gets the folder of the chart.</summary>
    public static string Chart { get; } = Path.Combine(RepositoryFolder.Root, "deploy", "helm", "moldau");

    /// <summary>Gets the path of the kubeconfig, which only a <see cref="ControlPlane"/> writes.</summary>
    public string KubeConfig => Path.Combine(folder, "kubeconfig");

    /// <summary>Returns the path of Helm or of a server of Kubernetes. Skips the test if it is missing.</summary>
    public static string Find(string name)
    {
        ForeignProgram program = ForeignProgramFinder.ForKubernetes(name);
        Assert.SkipUnless(program.IsHere, program.Absence);
        return program.Path!;
    }

    /// <summary>Runs a command. <paramref name="values"/> is its standard input, for <c>--values=-</c>.</summary>
    public Task<Finished> RunAsync(IEnumerable<string> arguments, string? values = null, CancellationToken? cancellation = null)
    {
        ProcessStartInfo start = ChildProcess.Describe(Find("helm"), arguments);
        foreach (string name in start.Environment.Keys.Where(static name => name.StartsWith("HELM_", StringComparison.Ordinal)).ToArray())
            start.Environment.Remove(name);
        foreach (string name in (string[])["HELM_CACHE_HOME", "HELM_CONFIG_HOME", "HELM_DATA_HOME", "KUBECACHEDIR"])
            start.Environment[name] = Path.Combine(folder, "helm");
        start.Environment["KUBECONFIG"] = KubeConfig;
        return ChildProcess.RunAsync(start, values, TimeSpan.FromMinutes(11), cancellation ?? TestContext.Current.CancellationToken);
    }
}
