using System.IO.Compression;
using Moldau.Compat.Security;
using Moldau.Processes;

namespace Moldau.Compat.Integrations;

/// <summary>Represents a folder of <c>examples/integrations</c>, compiled with the class path of its system.</summary>
internal sealed class ExampleJob : IDisposable
{
    private readonly string _system;
    private readonly TemporaryFolder _folder;
    private string _libraries = "";

    /// <summary>Initializes an example, or skips the test if a program is missing.</summary>
    /// <param name="system">The name of the folder and of the class path: hadoop, spark or storm.</param>
    public ExampleJob(string system)
    {
        if ((system == "storm" ? LakePeer.StormAbsence : LakePeer.SparkAbsence) is { } absence)
            Assert.Skip(absence);
        Client.Require(ForeignProgramFinder.Javac);
        _system = system;
        _folder = new TemporaryFolder();
    }

    public static string Examples { get; } = Path.Combine(RepositoryFolder.Root, "examples", "integrations");

    /// <summary>Gets a folder for all that the job writes.</summary>
    public string Folder => _folder.Path;

    /// <summary>Gets the archive with the compiled classes.</summary>
    public string Jar => _folder.File("example.jar");

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private string[] JavaOptions => ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", $"-Djava.io.tmpdir={Folder}"];

    /// <summary>Returns the client properties that make the record with this number fail, once in each process.</summary>
    public static string[] RefusedRecord(int number) => ["interceptor.classes=RefusedRecord", $"refused.record={number}"];

    /// <summary>Compiles the example, and classes of <c>clients/integrations</c> with it.</summary>
    /// <param name="release">The version of Java, as in the build file.</param>
    /// <param name="testClasses">The names of the classes.</param>
    public async Task CompileAsync(int release, params string[] testClasses)
    {
        _libraries = await LakePeer.ClassPathAsync(_system, Token);
        string classes = _folder.File("classes");
        string[] arguments =
        [
            .. JavaOptions.Select(static option => $"-J{option}"),
            .. new[] { "-proc:none", "--release", $"{release}", "-cp", _libraries, "-d", classes },
            .. Directory.GetFiles(Path.Combine(Examples, _system, "src"), "*.java", SearchOption.AllDirectories),
            .. testClasses.Select(static name => ForeignProgramFinder.Script(Path.Combine("integrations", $"{name}.java"))),
        ];
        (await ChildProcess.RunAsync(ForeignProgramFinder.Javac.Path!, arguments, token: Token)).Succeeded();
        await ZipFile.CreateFromDirectoryAsync(classes, Jar, Token);
    }

    /// <summary>Writes a client properties file and returns its path.</summary>
    public string ClientFile(params IEnumerable<string> lines)
    {
        string path = _folder.File($"{Guid.NewGuid():N}.properties");
        File.WriteAllLines(path, lines);
        return path;
    }

    /// <summary>Adds a user of SCRAM to the node, and returns the client properties with which it logs in over TLS.</summary>
    public static async Task<string[]> LoginAsync(LoginNode node)
    {
        const string Mechanism = "SCRAM-SHA-512",
            // Hadoop and Spark expand ${...} in their own settings.
            Password = "se${java.version}cret";
        string user = NodeFixture.Name("job");
        string[] add = ["user", "add", user, "--mechanism", Mechanism, "--bootstrap", node.PlainBootstrap];
        (await ChildProcess.RunAsync(node.Program.Executable, add, Password, token: Token)).Succeeded();
        string file = node.Client(Mechanism, user, Password, isEncrypted: true);
        return [$"bootstrap.servers={node.EncryptedBootstrap}", .. await File.ReadAllLinesAsync(file, Token)];
    }

    /// <summary>Returns the arguments of <c>java</c> for a class and its arguments.</summary>
    public string[] Java(params IEnumerable<string> arguments) => [.. JavaOptions, "-Xmx512m", "-cp", $"{Jar}:{_libraries}", .. arguments];

    public Task<Finished> RunJavaAsync(params IEnumerable<string> arguments) =>
        ChildProcess.RunAsync(ForeignProgramFinder.Java.Path!, Java(arguments), token: Token);

    /// <summary>Runs spark-submit or spark-sql.</summary>
    public Task<Finished> RunSparkAsync(string tool, params IEnumerable<string> arguments)
    {
        string[] options =
        [
            "--driver-java-options",
            string.Join(' ', JavaOptions),
            "--conf",
            $"spark.sql.warehouse.dir={_folder.File("warehouse")}",
        ];
        return ChildProcess.RunAsync(LakePeer.DescribeSpark(tool, [.. options, .. arguments]), token: Token);
    }

    public void Dispose() => _folder.Dispose();
}
