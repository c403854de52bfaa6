using Moldau.Broker.Configuration;
using Moldau.Broker.Publishing;
using Moldau.Broker.Quorum;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;
using Moldau.Storage;
using Moldau.Storage.Integrity;

namespace Moldau.Broker.Recovery.Reports;

/// <summary>
/// Reports the metadata log as damaged, to the log, the metrics and the doctor, from a recovery that has given up metadata until the
/// operator has checked what remains.
/// </summary>
internal sealed class RewindReport(string metadataDirectory, LogStore store) : IMetadataObserver
{
    private string? reported;

    public void MetadataChanged(MetadataDelta delta, MetadataImage image)
    {
        string? rewind = TopicSettings.RewindOf(image);
        if (rewind == reported)
            return;
        LogDirectory directory = store.AllDirectories.First(each => each.Path == metadataDirectory);
        directory.Report(
            new DamagedFile(
                Path.Join(directory.Path, RaftNode.Partition.ToString()),
                $"the metadata has gone back in time: {rewind ?? reported}",
                IsRepaired: rewind is null,
                rewind is null
                    ? "retention and compaction are resumed"
                    : "retention and compaction are suspended. Repeat the lost changes of topics, configs, ACLs, users and quotas, and then "
                        + $"run 'moldau config delete cluster {MoldauKeys.MetadataRewound.Name}'"
            )
            {
                IsTracked = true,
            }
        );
        reported = rewind;
    }
}
