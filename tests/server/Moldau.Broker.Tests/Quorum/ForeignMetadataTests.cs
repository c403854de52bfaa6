using System.Formats.Tar;
using System.IO.Compression;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Quorum;
using Moldau.Broker.Quorum.Healing;
using Moldau.Processes;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Runtime.Files;
using Moldau.Storage;

namespace Moldau.Broker.Tests.Quorum;

/// <summary>Tests that the inspection finds nothing wrong with metadata logs of Apache Kafka and of earlier releases.</summary>
public sealed class ForeignMetadataTests
{
    [Fact]
    public async Task The_inspection_changes_no_metadata_log_that_another_program_has_written()
    {
        string kafka = PeerLocator.Recorded("logdirs");
        int logs = 0;
        foreach (string source in new[] { kafka, Path.Join(kafka, "..", "..", "released") }.Where(Directory.Exists))
        {
            foreach (string archive in Directory.GetFiles(source, "*.tar.gz", SearchOption.AllDirectories))
            {
                using var folder = new TemporaryFolder();
                using (var tar = new GZipStream(File.OpenRead(archive), CompressionMode.Decompress))
                    TarFile.ExtractToDirectory(tar, folder.Path, overwriteFiles: true);
                foreach (string log in Directory.GetDirectories(folder.Path, "__cluster_metadata-0", SearchOption.AllDirectories))
                {
                    await InspectAsync(archive, Path.GetDirectoryName(log)!);
                    logs++;
                }
            }
        }

        Assert.True(logs > 0);
    }

    private static async Task InspectAsync(string archive, string directory)
    {
        var files = new PhysicalFileSystem();
        var options = new RaftNodeOptions
        {
            NodeId = (BrokerId)1,
            MetadataDirectory = directory,
            DirectoryId = Uuid.Zero,
        };
        string List() =>
            string.Join(' ', files.ListFiles(options.Folder).Select(name => $"{name}:{files.FileLength(Path.Join(options.Folder, name))}"));
        string before = List();
        void Inspect(LogDirectory opened)
        {
            MetadataInspection.For(files, options)(opened);
            using var promises = new PromiseStore(files, options);
            Assert.Equal((archive, before, 0), (archive, List(), promises.Flaws.Count));
            // The logs need not be opened.
            throw new OperationCanceledException();
        }

        await Assert.ThrowsAsync<OperationCanceledException>(() =>
            LogStore.OpenAsync(
                new LogStoreOptions { Directories = [directory], Inspect = Inspect },
                files,
                new ThreadPoolScheduler(TimeProvider.System, (_, _) => { }),
                NullLogger.Instance
            )
        );
    }
}
