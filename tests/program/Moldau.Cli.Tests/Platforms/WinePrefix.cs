using Moldau.Processes;

namespace Moldau.Cli.Tests.Platforms;

/// <summary>Represents a Windows of its own under Wine, in a temporary folder. It is set up by the first test that needs it.</summary>
public sealed class WinePrefix : IAsyncDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("moldau-wine-").FullName;
    private readonly Dictionary<string, string> environment;
    private Task? booted;

    public WinePrefix() =>
        environment = new()
        {
            ["WINEPREFIX"] = PathOf("prefix"),
            ["WINEDEBUG"] = "-all",
            // No debugger after a crash, and no entries in the menus of the user.
            ["WINEDLLOVERRIDES"] = "winedbg.exe,winemenubuilder.exe=",
        };

    /// <summary>Gets the folder that is drive C.</summary>
    public string DriveC => PathOf("prefix/drive_c");

    /// <summary>Returns a path of this machine as programs under Wine name it.</summary>
    public static string WindowsPath(string path) => $"Z:{path.Replace('/', '\\')}";

    /// <summary>Returns a path in the temporary folder.</summary>
    public string PathOf(string name) => Path.Combine(folder, name);

    /// <summary>Publishes a project for Windows and returns its executable. Skips the test without Wine.</summary>
    public async Task<string> PublishAsync(string project, string executable, bool isTrimmed)
    {
        Assert.SkipUnless(ForeignProgramFinder.Wine.IsHere, ForeignProgramFinder.Wine.Absence);
        await (booted ??= BootAsync());
        return Path.Combine(await CrossPublishing.FolderAsync(project, "win-x64", isTrimmed), executable);
    }

    /// <summary>Returns a program of Wine, or one that was published.</summary>
    internal EmulatedProgram Program(string executable) => new([ForeignProgramFinder.Wine.Path!, executable], environment, WindowsPath);

    public async ValueTask DisposeAsync()
    {
        // Ends the processes of this prefix only.
        if (booted is not null)
            await ShellAsync("wineserver -k; wineserver -w");
        Directory.Delete(folder, recursive: true);
    }

    // Services start only after a restart. The second server outlives the gaps between the programs, but not an aborted test run for
    // long. It must not inherit the pipes of a test.
    private async Task BootAsync() =>
        (
            await ShellAsync(
                """
                set -e; log=$WINEPREFIX.log; trap 'cat "$log"' EXIT
                { WINEDLLOVERRIDES="mscoree,mshtml,$WINEDLLOVERRIDES" wineboot -i; winecfg -v win10; wineserver -w; } > "$log" 2>&1
                { wineserver -p1800; wine cmd.exe /c exit; } >> "$log" 2>&1
                """
            )
        ).Succeeded();

    private Task<Finished> ShellAsync(string script) =>
        ChildProcess.RunAsync("sh", ["-c", script], environment: environment, timeout: EmulatedProgram.Patience);
}
