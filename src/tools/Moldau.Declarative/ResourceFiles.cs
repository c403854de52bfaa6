using Moldau.Declarative.Kinds;
using Moldau.Declarative.Yaml;

namespace Moldau.Declarative;

/// <summary>Reads files and folders, and hands each section of their documents to its kind of resource.</summary>
/// <param name="kinds">The kinds, which keep what is declared.</param>
/// <param name="warn">Called for each document that is left out.</param>
/// <param name="secretFolder">The folder with the passwords of Strimzi's users.</param>
internal sealed class ResourceFiles(IReadOnlyList<ResourceKind> kinds, Action<string> warn, string secretFolder = "secrets")
{
    /// <summary>The name of standard input among the paths.</summary>
    public const string StandardInput = "-";

    /// <summary>The key that ties the files to a cluster.</summary>
    public const string PinKey = "cluster";

    // The default of apache/kafka, and those in the compose files of Apache Kafka, Confluent and Bitnami.
    private static readonly string[] CommonIds =
    [
        "5L6g3nShT-eMCtK--X86sw",
        "4L6g3nShT-eMCtK--X86sw",
        "MkU3OEVBNTcwNTJENDM2Qk",
        "abcdefghijklmnopqrstuv",
    ];

    private readonly YamlReader reader = new();
    private readonly ProblemList problems = new();
    private readonly TeamDocuments teams = new();
    private readonly List<(Place Place, string[] Ids)> pins = [];
    private bool hasDocument;
    private bool hasOwnAcls;

    public IReadOnlyList<ResourceKind> Kinds => kinds;

    public StrimziDocuments Strimzi { get; } = new(secretFolder, warn);

    /// <summary>Gets the ids of the clusters for which a document is meant, for each that names any.</summary>
    public IReadOnlyList<(Place Place, string[] Ids)> Pins => pins;

    /// <summary>
    /// Gets whether only a <c>KafkaUser</c> can declare an ACL here, so that ACLs belong to their users and not to their resources.
    /// </summary>
    public bool AclsFollowUsers => Strimzi.IsUsed && !hasOwnAcls;

    /// <summary>Returns the warning for a pin that fits other clusters too; null if the id is not known to be common.</summary>
    public static string? WarningOfPin(string clusterId) =>
        CommonIds.Contains(clusterId)
            ? $"many clusters have the id {clusterId}, from a Kafka image or its examples, so '{PinKey}' does not tell them apart"
            : null;

    /// <summary>Gets the function that opens standard input; null if the path <c>-</c> is a file.</summary>
    public Func<Stream>? OpenInput { get; init; }

    /// <summary>Returns a path in a file, which is relative to the folder of that file.</summary>
    public static string PathOf(YamlValue path) => Path.Combine(Path.GetDirectoryName(path.Place.File) ?? "", path.AsName());

    /// <summary>Reads files, and the YAML files within folders.</summary>
    /// <exception cref="ResourceException">A file is missing or invalid.</exception>
    public void Read(IEnumerable<string> paths)
    {
        foreach (string file in paths.SelectMany(Expand).DistinctBy(Path.GetFullPath))
        {
            // Not collected: a file that exceeds a limit would be followed by the same problem in all others.
            List<YamlValue> documents = reader.Read(file, ContentOf(file));
            problems.ForEach(documents, ReadDocument);
        }

        problems.ForEach(teams.NotedReaders, each => ReadSections(teams.Expand(each.Topic, each.Reader)));
        problems.ThrowIfAny();
        // The output of a command that has failed must not prune everything.
        if (!hasDocument && !Strimzi.IsUsed && !Strimzi.DeclaresConnectors)
            throw new ResourceException("the files are empty. To declare nothing, write {}");
    }

    private static List<string> Expand(string path)
    {
        if (!Directory.Exists(path))
            return path.Length > 0 ? [path] : throw new ResourceException("the name of a file is empty");
        List<string> files = [.. Walk(path, depth: 0).Take(Limits.Files + 1)];
        return files.Count switch
        {
            0 => throw new Place(path, 0).Error("the folder has no .yaml or .yml file"),
            > Limits.Files => throw new Place(path, 0).Error($"the folder has more than {Limits.Files:N0} YAML files"),
            _ => files,
        };
    }

    // Without hidden entries: .git, and the second copy of each file that Kubernetes mounts.
    private static IEnumerable<string> Walk(string folder, int depth) =>
        depth > Limits.Depth
            ? throw new Place(folder, 0).Error($"folders are nested more than {Limits.Depth} deep. Does a link lead to its own folder?")
            : Directory
                .EnumerateFileSystemEntries(folder)
                .Where(static entry => !Path.GetFileName(entry).StartsWith('.'))
                .Order(StringComparer.Ordinal)
                .SelectMany(entry =>
                    Directory.Exists(entry) ? Walk(entry, depth + 1)
                    : Path.GetExtension(entry).ToLowerInvariant() is ".yaml" or ".yml" ? [entry]
                    : []
                );

    private byte[] ContentOf(string file)
    {
        if (file != StandardInput || OpenInput is null)
            return TextFile.ReadBytes(file, new Place(file, 0).Error);
        using Stream input = OpenInput();
        return TextFile.ReadBytes(input, new Place(file, 0).Error);
    }

    private void ReadDocument(YamlValue document)
    {
        if (StrimziDocuments.ItemsOf(document) is { } items)
            problems.ForEach(items, ReadDocument);
        else if (StrimziDocuments.IsKubernetes(document))
            problems.ForEach(Strimzi.Translate(document), ReadSections);
        else
        {
            hasDocument |= !document.IsEmpty && (document.Entries is not [_] || document.Find(PinKey) is null);
            hasOwnAcls |= (document.Find("acls") ?? document.Find(TeamDocuments.Section)) is not null;
            ReadSections(document);
        }
    }

    private void ReadSections(YamlValue document)
    {
        // As in Compose files, keys that begin with x- only hold anchors.
        YamlValue sections = document with
        {
            Entries = [.. document.AsMap().Where(static entry => !entry.Key.StartsWith("x-", StringComparison.Ordinal))],
        };
        YamlFields fields = sections.AsFields([PinKey, TeamDocuments.Section, .. kinds.SelectMany(static kind => kind.Sections)]);
        if (fields.IfGiven(PinKey) is { } pin)
            pins.Add(
                pin is { Entries: null, Items: not [] }
                    ? (pin.Place, [.. pin.AsList().Select(static id => id.AsName())])
                    : throw pin.Place.Error("expected the id of a cluster, or a list of ids. Its settings belong below 'configs'")
            );
        problems.ForEach(kinds, kind => kind.Read(fields, problems));
        problems.ForEach(fields["topics"]?.Entries ?? [], teams.NoteReaders);
        problems.ForEach(fields[TeamDocuments.Section]?.AsMap() ?? [], team => ReadSections(teams.Expand(team)));
    }
}
