using System.Collections.Concurrent;
using Moldau.Processes;

namespace Moldau.Cli.Tests.Platforms;

/// <summary>
/// Publishes projects for other platforms into <c>artifacts/platforms</c>, each once in a test run. <c>MOLDAU_PLATFORMS</c> names a folder
/// of that layout to use instead, such as one with the programs of a release. These are precompiled too, which would take minutes here.
/// </summary>
internal static class CrossPublishing
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(20);
    private static readonly ConcurrentDictionary<string, Lazy<Task<string>>> Published = new(StringComparer.Ordinal);

    // All share one build folder, so that each library is compiled once.
    private static readonly SemaphoreSlim Turn = new(1);

    /// <summary>Returns the folder of the published project, which brings its runtime.</summary>
    public static Task<string> FolderAsync(string project, string platform, bool isTrimmed)
    {
        string name = $"{Path.GetFileName(project)}-{platform}";
        return Environment.GetEnvironmentVariable("MOLDAU_PLATFORMS") is { Length: > 0 } given
            ? Task.FromResult(Path.Combine(given, name))
            : Published.GetOrAdd(name, _ => new(() => PublishAsync(project, platform, isTrimmed, name))).Value;
    }

    private static async Task<string> PublishAsync(string project, string platform, bool isTrimmed, string name)
    {
        string root = Path.Combine(RepositoryFolder.Root, "artifacts", "platforms"),
            folder = Path.Combine(root, name);
        // A build folder of its own: restoring for a platform would disturb tests that use the ordinary one.
        string[] arguments =
        [
            "publish",
            Path.Combine(RepositoryFolder.Root, project),
            "-c",
            "Release",
            "-r",
            platform,
            "-o",
            folder,
            "--self-contained",
            "--artifacts-path",
            Path.Combine(root, "build"),
            "-p:RunAnalyzersDuringBuild=false",
            "-p:PublishReadyToRun=false",
            "-p:PublishReadyToRunComposite=false",
            $"-p:PublishTrimmed={isTrimmed}",
        ];
        Dictionary<string, string> environment = new()
        {
            // Servers of the SDK that keep running would hold the pipes of this process.
            ["MSBUILDDISABLENODEREUSE"] = "1",
            ["UseSharedCompilation"] = "false",
            ["DOTNET_TieredPGO"] = "0",
        };
        await Turn.WaitAsync();
        try
        {
            (await ChildProcess.RunAsync("dotnet", arguments, environment: environment, timeout: Timeout)).Succeeded();
            return folder;
        }
        finally
        {
            Turn.Release();
        }
    }
}
