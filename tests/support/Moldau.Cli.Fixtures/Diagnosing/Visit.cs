using Moldau.Client;
using Moldau.Commands;
using Moldau.Insight;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Health;
using Moldau.Operations.Insight;
using Moldau.Processes;
using Moldau.Web.Visitors;

namespace Moldau.Cli.Fixtures.Diagnosing;

/// <summary>Runs the doctor in this process, with short looks and with thresholds that do not depend on the speed of the machine.</summary>
internal static class Visit
{
    public static readonly DoctorOptions Quick = new()
    {
        Interval = TimeSpan.FromMilliseconds(300),
        Watch = TimeSpan.FromSeconds(1),
        RateFactor = 0,
    };

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    public static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public static ServerAccess AccessTo(string bootstrap, TimeSpan? timeout = null)
    {
        ClientOptions options = ClientOptions.For(bootstrap) with { ClientId = Evidence.OwnClientId };
        return new(
            timeout is { } time ? options with { OperationTimeout = time, ConnectTimeout = time } : options,
            TimeProvider.System,
            Cancellation
        );
    }

    /// <summary>Examines a cluster once, and checks that each proposed command exists.</summary>
    public static async Task<Diagnosis> ExamineAsync(string bootstrap, DoctorOptions? options = null)
    {
        await using ServerAccess cluster = AccessTo(bootstrap);
        Diagnosis diagnosis = await Doctor.ExamineAsync(cluster, options ?? Quick);
        foreach (
            ShellCommand command in diagnosis
                .Findings.SelectMany(static each => each.Remedies)
                .Select(static each => each.Command)
                .OfType<ShellCommand>()
        )
            Assert.False(MoldauCommands.HasError(CommandTree.Root.Parse(command.Arguments)), $"{command}");
        return diagnosis;
    }

    /// <summary>Examines a cluster until a rule finds something with all the words. Incidents take a moment to develop.</summary>
    public static async Task<(Finding Finding, Diagnosis Diagnosis)> ExpectAsync(
        string bootstrap,
        string rule,
        string[] words,
        DoctorOptions? options = null
    )
    {
        long begun = TimeProvider.System.GetTimestamp();
        while (true)
        {
            Diagnosis diagnosis = await ExamineAsync(bootstrap, options);
            if (diagnosis.Findings.FirstOrDefault(each => each.Rule == rule && words.All(each.Text.Contains)) is { } finding)
            {
                TestContext.Current.TestOutputHelper?.WriteLine(diagnosis.ToJson().ToString());
                return (finding, diagnosis);
            }

            Assert.True(TimeProvider.System.GetElapsedTime(begun) < Patience, diagnosis.ToJson().ToString());
        }
    }

    /// <summary>Returns the urgent findings that <c>cluster status</c> names.</summary>
    public static async Task<IReadOnlyList<Finding>> GlanceAsync(string bootstrap)
    {
        await using ServerAccess cluster = AccessTo(bootstrap);
        return (await Doctor.GlanceAsync(cluster, await ClusterStatus.ReadAsync(cluster))).Urgent;
    }

    /// <summary>Waits until <c>cluster status</c> names a problem of a broker, and checks that its metric and the doctor agree.</summary>
    public static async Task ExpectKnownAsync(string bootstrap, string rule, string words)
    {
        await UntilAsync(async () =>
            (await GlanceAsync(bootstrap)).Any(each => each.Rule == rule && each.Text.Contains(words, StringComparison.Ordinal))
        );
        await using ServerAccess cluster = AccessTo(bootstrap);
        ClusterInsight insight = await InsightReader.ReadAsync(cluster, InsightParts.Metrics, cluster.Timeout);
        Assert.Contains(insight.Reports, each =>
            each.Metrics!.Contains($"moldau_problems{{problem=\"{rule}\"}} 1", StringComparison.Ordinal)
        );
        Assert.Contains((await ExamineAsync(bootstrap)).Urgent, each => each.Rule == rule);
    }

    /// <summary>Waits until a condition holds.</summary>
    public static async Task UntilAsync(Func<Task<bool>> condition)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        deadline.CancelAfter(Patience);
        var pace = new PollPace(TimeSpan.FromMilliseconds(50));
        while (!await condition())
            await pace.PauseAsync(deadline.Token);
    }

    /// <summary>Returns the commands of a finding.</summary>
    public static string[] CommandsOf(Finding finding) =>
        [.. finding.Remedies.Where(static each => each.Command is not null).Select(static each => $"{each.Command}")];
}
