using Moldau.Broker.Tiering.Cache;
using Moldau.Broker.Tiering.Objects;
using Moldau.Configuration;
using Moldau.Metadata.Configuration;

namespace Moldau.Broker.Tests.Tiering.Objects;

public sealed class SegmentObjectOptionsTests
{
    [Theory]
    [InlineData("encryption.enabled=true")]
    [InlineData("segment.format=iceberg")]
    [InlineData("chunk.size=0")]
    [InlineData("chunk.size=4M")]
    [InlineData("chunk.size=536870912 compression.enabled=true")]
    [InlineData("compression.enabled=yes")]
    [InlineData("compression.heuristic.enabled=true")]
    [InlineData("custom.metadata.fields.include=SIZE")]
    [InlineData("upload.rate.limit.bytes.per.second=1000")]
    public void A_value_that_cannot_take_effect_is_refused(string keys) =>
        Assert.Equal("rsm.config." + keys.Split('=')[0], Assert.Throws<ConfigException>(() => Read(keys)).Key);

    [Theory]
    [InlineData("fetch.chunk.cache.class=secret")]
    [InlineData("fetch.manifest.cache.size=secret")]
    [InlineData("encryption.key.pair.id=secret")]
    [InlineData("chunk.sise=secret")]
    [InlineData("fetch.chunk.cache.size=-1")]
    public void A_key_without_effect_is_reported_without_its_value(string key)
    {
        string warning = Assert.Single(Read(key).Warnings);
        Assert.StartsWith("rsm.config." + key.Split('=')[0], warning);
        Assert.DoesNotContain("secret", warning);
    }

    [Fact]
    public void The_keys_of_the_plugin_set_the_objects_and_the_cache()
    {
        SegmentObjectOptions plugin = Read(
            "chunk.size=8192 compression.enabled=TRUE custom.metadata.fields.include=REMOTE_SIZE,OBJECT_KEY encryption.enabled=false "
                + "fetch.chunk.cache.path=/c fetch.chunk.cache.size=1 fetch.chunk.cache.prefetch.max.size=2 "
                + "fetch.chunk.cache.retention.ms=-1 fetch.indexes.cache.size=3 fetch.indexes.cache.retention.ms=4000"
        );
        Assert.Empty(plugin.Warnings);
        Assert.Equal((8192, true, NotedFields.RemoteSize | NotedFields.ObjectKey), (plugin.ChunkBytes, plugin.Compresses, plugin.Noted));
        ColdReadOptions cache = new ColdReadOptions { Folder = "/other" }.With(plugin);
        Assert.Equal(("/c", 1L, 2L, 3L), (cache.Folder, cache.MaxBytes, cache.ReadAheadBytes, cache.IndexMaxBytes()));
        Assert.Equal((TimeSpan.MaxValue, TimeSpan.FromSeconds(4)), (cache.Ttl, cache.IndexTtl));
    }

    [Fact]
    public void The_keys_of_Kafka_bound_the_cache_only_if_they_are_set()
    {
        ConfigValues values = ConfigValues.Parse(ConfigCatalog.Broker, new Dictionary<string, string>());
        var own = new ColdReadOptions { Folder = "/c" };
        ColdReadOptions cache = own.With(() => values);
        Assert.Equal(
            (own.MaxPendingReads, own.IndexMaxBytes(), own.IndexTtl),
            (cache.MaxPendingReads, cache.IndexMaxBytes(), cache.IndexTtl)
        );

        values = ConfigValues.Parse(
            ConfigCatalog.Broker,
            new Dictionary<string, string>
            {
                ["remote.log.reader.max.pending.tasks"] = "7",
                ["remote.log.index.file.cache.total.size.bytes"] = "8",
                ["remote.log.index.file.cache.ttl.ms"] = "-1",
            }
        );
        Assert.Equal(8, cache.IndexMaxBytes());
        cache = own.With(() => values);
        Assert.Equal((7, TimeSpan.MaxValue), (cache.MaxPendingReads, cache.IndexTtl));
    }

    private static SegmentObjectOptions Read(string keys) =>
        SegmentObjectOptions.Read(
            keys.Split(' ').Select(static pair => pair.Split('=')).ToDictionary(static pair => pair[0], static pair => pair[1])
        );
}
