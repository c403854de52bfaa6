using Moldau.Configuration;
using Moldau.ServiceSupport.Providers;

namespace Moldau.Starting.Images;

/// <summary>
/// Finds the log directory of a container that is given none. The variables of <c>apache/kafka</c> and <c>cp-kafka</c> look alike and have
/// different defaults, so the directory that holds a node decides, and for a new node the user's volume, or else the one that
/// the image declares.
/// </summary>
/// <param name="sources">The files.</param>
/// <param name="settings">The options of the start.</param>
internal sealed class VolumeChoice(IConfigSources sources, StartSettings settings)
{
    // The script link-volume of the drop-in image makes it a link to the declared volume.
    private const string KafkaData = "/var/lib/kafka/data";

    // Each with the folder whose existence shows that a volume is mounted for it.
    private static readonly (string Directory, string Volume)[] OfKafka =
    [
        ("/bitnami/kafka/data", "/bitnami/kafka"),
        (KafkaData, "/var/lib/kafka"),
        ("/tmp/kafka-logs", "/tmp/kafka-logs"),
        ("/tmp/kraft-combined-logs", "/tmp/kraft-combined-logs"),
    ];

    private readonly MountTable? mounts = MountTable.Read(sources);

    // The default outside an image. Containers that were started with arguments have kept their data there.
    private readonly string? home = settings.Image.Directory is null ? null : settings.HomeDirectory;

    /// <summary>Gets the directory of Moldau's image, or of <c>--default</c>; null if there is none.</summary>
    public string? Own { get; } = settings.Defaults.GetValueOrDefault("log.dirs") ?? settings.Image.Directory;

    // A volume of the user wins even if the declared one holds a node, as it does in Kafka's images.
    private IEnumerable<string> UsersDirectories => OfKafka.Select(static each => each.Directory).Where(each => !IsDeclared(each));

    /// <summary>Returns whether a directory is formatted.</summary>
    public bool HoldsNode(string directory) => sources.RealPath(Path.Join(directory, "meta.properties")) is not null;

    /// <summary>Returns the directory for a node that variables describe; null without a volume, outside an image.</summary>
    /// <param name="named">The value of <c>log.dir</c>, which not all images respect; null if it is not set.</param>
    /// <param name="isBitnami">Whether the variables are those of Bitnami's image, whose volume may be <c>/bitnami</c>.</param>
    /// <exception cref="ConfigException">Several directories hold a node.</exception>
    public string? ForVariables(string? named, bool isBitnami) =>
        FindNode([named, Own, home, .. UsersDirectories])
        ?? (isBitnami && HasVolume((OfKafka[0].Directory, "/bitnami")) ? OfKafka[0].Directory : null)
        ?? named
        ?? Array.Find(OfKafka, HasVolume).Directory
        ?? OwnOrHome();

    /// <summary>Returns the directory for any other node in an image. A volume that the node cannot write to is left unused.</summary>
    /// <exception cref="ConfigException">Several directories hold a node.</exception>
    public string? ForImage() =>
        FindNode([Own, home])
        ?? FindNode([.. UsersDirectories])
        ?? Array.Find(OfKafka, each => HasVolume(each) && !IsOnVolume(Own) && VolumeChecks.FindUnwritable(each.Directory) is null).Directory
        ?? OwnOrHome();

    /// <summary>Returns a warning if a new node starts while the topics of an earlier container are, or may be, in an anonymous volume.</summary>
    /// <param name="directories">The log directories.</param>
    /// <param name="isOfKafka">Whether the variables may be those of a file for <c>cp-kafka</c>.</param>
    public string[] WarningsFor(IReadOnlyList<string> directories, bool isOfKafka)
    {
        if (directories.Any(HoldsNode))
            return [];
        if (HoldsNode(MountTable.Declared))
        {
            return
            [
                $"this is a new node in {directories[0]}. The topics of the earlier container stay in the anonymous volume at "
                    + $"{MountTable.Declared}. To continue with them, stop the container, and replace the new files with those",
            ];
        }

        // That image declares a volume at its data folder, also below a mount of the user. Only an image that declares it too gets it.
        return
            isOfKafka
            && mounts is not null
            && Own is not null
            && mounts.PointOf(KafkaData) != KafkaData
            && !directories.Any(IsElsewhereOnVolume)
            ?
            [
                "this is a new node, without topics. If the container replaces one of cp-kafka, the earlier topics may be in its anonymous volume "
                    + $"for {KafkaData}. To bring them back, mount that volume there. 'docker volume ls --filter dangling=true' lists it, and "
                    + "the guide 'Replacing a Kafka image' has the steps",
            ]
            : [];
    }

    private string? FindNode(string?[] directories) =>
        directories.OfType<string>().Distinct().Where(HoldsNode).ToArray() switch
        {
            [] => null,
            [var only] => only,
            var several => throw ConfigException.Missing(
                "KAFKA_LOG_DIRS",
                $"{string.Join(" and ", several)} each hold a node. Name the right one, with this variable or with --data"
            ),
        };

    private string? OwnOrHome() =>
        IsOnVolume(Own) ? Own
        : IsOnVolume(home) ? home
        : IsDeclared(KafkaData) && settings.Image.Directory == Own ? KafkaData
        : Own;

    private bool IsDeclared(string directory) => sources.RealPath(directory) == MountTable.Declared;

    private bool IsElsewhereOnVolume(string directory) => directory != KafkaData && IsOnVolume(directory);

    private bool IsOnVolume(string? directory) => directory is not null && mounts?.IsOnVolume(directory) == true;

    // A container also has the folders of its image, and those above a mount such as /bitnami/kafka/config.
    private bool HasVolume((string Directory, string Volume) place) =>
        sources.RealPath(place.Volume) is not null && (Own is null || mounts is null || mounts.PointOf(place.Directory) is not null);
}
