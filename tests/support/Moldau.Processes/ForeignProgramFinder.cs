namespace Moldau.Processes;

/// <summary>Represents a third-party program that tests use.</summary>
/// <param name="Name">The name of the program.</param>
/// <param name="Path">The path of the executable; null if it is not installed.</param>
/// <param name="HowToGet">How to install the program, in one line.</param>
public sealed record ForeignProgram(string Name, string? Path, string HowToGet)
{
    public bool IsHere => Path != null;

    /// <summary>Gets a one-line message for a missing program, with the way to install it.</summary>
    public string Absence => $"{Name} is not installed: {HowToGet}";
}

/// <summary>Locates the third-party programs that tests and benchmarks use.</summary>
public static class ForeignProgramFinder
{
    private static readonly string ClientsFolder = System.IO.Path.Combine(
        RepositoryFolder.Root,
        "tests",
        "suites",
        "Moldau.Compat",
        "clients"
    );

    public static ForeignProgram Kcat { get; } = new("kcat", OnPath("kcat"), "apt-get install kcat");

    public static ForeignProgram Java { get; } = new("java", OnPath("java"), "apt-get install openjdk-17-jre-headless");

    public static ForeignProgram Javac { get; } = new("javac", OnPath("javac"), "apt-get install openjdk-17-jdk-headless");

    /// <summary>Gets Prometheus. ./test.sh unpacks Debian's package without installing it, which would start a service.</summary>
    public static ForeignProgram Prometheus { get; } =
        new(
            "prometheus",
            OnPath("prometheus") ?? Unpacked("prometheus", "bin"),
            "run ./test.sh --full as root on Debian, which unpacks it in artifacts/prometheus"
        );

    /// <summary>Gets Debian's Python interpreter. Another interpreter on the path would not find Debian's kafka package.</summary>
    public static ForeignProgram KafkaPython { get; } =
        new(
            "kafka-python",
            Directory.Exists("/usr/lib/python3/dist-packages/kafka") ? Existing("/usr/bin/python3") : null,
            "apt-get install python3-kafka"
        );

    public static ForeignProgram KafkaJs { get; } = NodeWith("kafkajs");

    /// <summary>Gets Node.js with @platformatic/kafka.</summary>
    public static ForeignProgram Platformatic { get; } = NodeWith("@platformatic/kafka");

    /// <summary>Gets Node.js with the serializers of Confluent and of kafkajs.</summary>
    public static ForeignProgram SchemaSerializers { get; } =
        NodeWith("@confluentinc/schemaregistry", "@kafkajs/confluent-schema-registry");

    /// <summary>Gets Debian's Python interpreter with the serializers of Confluent.</summary>
    public static ForeignProgram ConfluentPython { get; } =
        new(
            "confluent-kafka",
            new[] { "confluent_kafka", "requests", "jsonschema" }.All(static name =>
                Directory.Exists($"/usr/lib/python3/dist-packages/{name}")
            )
                ? Existing("/usr/bin/python3")
                : null,
            "apt-get install python3-confluent-kafka python3-requests python3-jsonschema"
        );

    /// <summary>Gets Go with Debian's package of Confluent's client.</summary>
    public static ForeignProgram ConfluentGo { get; } =
        new(
            "confluent-kafka-go",
            Directory.Exists("/usr/share/gocode/src/github.com/confluentinc/confluent-kafka-go") ? OnPath("go") : null,
            "apt-get install golang-go golang-github-confluentinc-confluent-kafka-go-dev pkg-config"
        );

    /// <summary>Gets Node.js with playwright-core and axe-core, which open pages in a browser and look for what keeps people out.</summary>
    public static ForeignProgram BrowserControl { get; } = NodeWith("playwright-core", "axe-core");

    /// <summary>Gets the server of PostgreSQL, which Debian does not put on the path.</summary>
    public static ForeignProgram Postgres { get; } =
        new(
            "PostgreSQL",
            OnPath("postgres")
                ?? Enumerable
                    .Range(13, 20)
                    .Select(static version => $"/usr/lib/postgresql/{version}/bin/postgres")
                    .LastOrDefault(File.Exists),
            "apt-get install postgresql"
        );

    /// <summary>Gets the server of PostgreSQL 18.</summary>
    public static ForeignProgram Postgres18 { get; } =
        new(
            "PostgreSQL 18",
            Existing("/usr/lib/postgresql/18/bin/postgres")
                ?? Existing(System.IO.Path.Join(RepositoryFolder.Root, "artifacts", "postgres", "bin", "postgres")),
            "run ./test.sh --long with micromamba on the path, which installs it in artifacts/postgres"
        );

    /// <summary>Gets PgBouncer, unpacked like Prometheus.</summary>
    public static ForeignProgram PgBouncer { get; } =
        new(
            "pgbouncer",
            OnPath("pgbouncer") ?? Unpacked("pgbouncer", "sbin"),
            "run ./test.sh --full as root on Debian, which unpacks it in artifacts/pgbouncer"
        );

    /// <summary>Gets nginx, unpacked like Prometheus.</summary>
    public static ForeignProgram Nginx { get; } =
        new(
            "nginx",
            OnPath("nginx") ?? Unpacked("nginx", "sbin"),
            "run ./test.sh --full as root on Debian, which unpacks it in artifacts/nginx"
        );

    public static ForeignProgram Minio { get; } =
        new(
            "minio",
            OnPath("minio")
                ?? Existing(System.IO.Path.Join(RepositoryFolder.Root, "artifacts", "minio", "bin", "minio"))
                ?? Existing(System.IO.Path.Join(PeerLocator.Programs, "bin", "minio")),
            "run ./test.sh --full with micromamba on the path, which installs it in artifacts/minio"
        );

    /// <summary>The folder with Debian's C libraries for arm64.</summary>
    public const string Arm64Root = "/usr/aarch64-linux-gnu";

    public static ForeignProgram Wine { get; } = new("wine", OnPath("wine"), "apt-get install wine wine64, on x64");

    public static ForeignProgram QemuArm64 { get; } =
        new(
            "qemu for arm64",
            File.Exists($"{Arm64Root}/lib/libstdc++.so.6") ? OnPath("qemu-aarch64") : null,
            "apt-get install qemu-user libc6-arm64-cross libstdc++6-arm64-cross"
        );

    public static ForeignProgram Chromium { get; } = new("chromium", OnPath("chromium"), "apt-get install chromium");

    public static ForeignProgram Zsh { get; } = new("zsh", OnPath("zsh"), "apt-get install zsh");

    public static ForeignProgram Fish { get; } = new("fish", OnPath("fish"), "apt-get install fish");

    /// <summary>Returns <c>helm</c>, <c>etcd</c>, <c>kube-apiserver</c> or <c>kube-controller-manager</c>.</summary>
    public static ForeignProgram ForKubernetes(string name) =>
        new(
            name,
            Existing(System.IO.Path.Join(RepositoryFolder.Root, "artifacts", "kubernetes", "bin", name)) ?? OnPath(name),
            "run ./test.sh --full with micromamba on the path, which installs it in artifacts/kubernetes"
        );

    /// <summary>Returns the path of a script in the clients folder.</summary>
    public static string Script(string name) => System.IO.Path.Combine(ClientsFolder, name);

    private static ForeignProgram NodeWith(params string[] modules) =>
        new(
            modules[0],
            modules.All(static name => Directory.Exists(System.IO.Path.Combine(ClientsFolder, "node_modules", name)))
                ? OnPath("node")
                : null,
            "run ./test.sh --full with Node.js 26, which installs it with npm in tests/suites/Moldau.Compat/clients"
        );

    private static string? OnPath(string name) =>
        (Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(System.IO.Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
            .Select(folder => System.IO.Path.Combine(folder, name))
            .FirstOrDefault(File.Exists);

    private static string? Unpacked(string name, string folder) =>
        Existing(System.IO.Path.Combine(RepositoryFolder.Root, "artifacts", name, "usr", folder, name));

    private static string? Existing(string path) => File.Exists(path) ? path : null;
}
