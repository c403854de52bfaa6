using System.Diagnostics;
using Moldau.Processes;

namespace Moldau.Cli.Tests.Deployment.Charts;

/// <summary>Waits for what servers do by themselves.</summary>
internal static class Waiting
{
    /// <summary>Waits for a condition, and fails the test with an explanation if it does not come true.</summary>
    public static async Task UntilAsync(Func<Task<bool>> condition, Func<string> explain)
    {
        long begun = Stopwatch.GetTimestamp();
        var pace = new PollPace(TimeSpan.FromMilliseconds(200));
        while (!await condition())
        {
            if (Stopwatch.GetElapsedTime(begun) > Limits.ProgramRun)
                Assert.Fail(explain());
            await pace.PauseAsync(TestContext.Current.CancellationToken);
        }
    }
}
