using System.Runtime.CompilerServices;
using System.Text.Json;
using Moldau.Broker.Controllers;
using Moldau.Metadata.Control;
using Moldau.Metadata.Features;
using Moldau.Metadata.Image;
using Moldau.Protocol.Messages;

namespace Moldau.Starting;

/// <summary>
/// Lets a second processor load code that a node needs later in its start, while the first one reads the configuration. Most of a start is
/// .NET's loading of types. The work here has no other effect.
/// </summary>
internal static class CodePreloading
{
    /// <summary>Begins to load in the background, if that can save time.</summary>
    public static void Begin()
    {
        if (Environment.ProcessorCount > 1 && RuntimeFeature.IsDynamicCodeSupported)
            new Thread(Load) { IsBackground = true, Name = "moldau-preload" }.Start();
    }

    // In the order in which a node needs it.
    private static void Load()
    {
        var delta = new MetadataDelta(MetadataImage.Empty);
        foreach (var record in BootstrapMetadata.Records(MetadataVersion.Latest))
            delta.Replay(record.Message);
        JsonDocument.Parse(new QuorumStateData().ToJson(0).ToJsonString()).Dispose();
        _ = ControllerOperationTable.ForwardedApis;
        delta.Apply(MetadataProvenance.Empty);
        delta.Topics();
        delta.ChangedConfigs();
        delta.ChangedBrokers();
    }
}
