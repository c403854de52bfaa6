using System.Buffers;
using System.Net.Mime;
using CloudNative.CloudEvents;
using CloudNative.CloudEvents.Core;
using Moldau.Client.Serialization;
using Moldau.Protocol.Batches;

namespace Moldau.Client.CloudEvents;

/// <summary>
/// Writes and reads CloudEvents as the values of records, as the Kafka protocol binding of CloudEvents 1.0 defines it. Reads both content
/// modes. Thread-safe if the formatter is.
/// </summary>
/// <example><code>SerdeSet serdes = SerdeSet.Default.With(new CloudEventSerde(new JsonEventFormatter()));</code></example>
public sealed class CloudEventSerde : ISerde<CloudEvent>
{
    private const string Prefix = "ce_",
        VersionHeader = "ce_specversion",
        ContentTypeHeader = "content-type";

    private readonly CloudEventFormatter formatter;
    private readonly ContentMode mode;
    private readonly CloudEventAttribute[] extensions;

    /// <summary>Initializes a serializer.</summary>
    /// <param name="formatter">The event format, such as the <c>JsonEventFormatter</c> of CloudNative.CloudEvents.SystemTextJson.</param>
    /// <param name="mode">How events are written: with their attributes in headers (binary), or whole in the value (structured).</param>
    /// <param name="extensions">The extension attributes that are read with their types. Others are read as text.</param>
    public CloudEventSerde(
        CloudEventFormatter formatter,
        ContentMode mode = ContentMode.Binary,
        params IEnumerable<CloudEventAttribute> extensions
    )
    {
        ArgumentNullException.ThrowIfNull(formatter);
        (this.formatter, this.mode, this.extensions) = (formatter, mode, [.. extensions]);
    }

    /// <inheritdoc/>
    /// <exception cref="ArgumentException">The event lacks a required attribute.</exception>
    public void Serialize(CloudEvent value, IBufferWriter<byte> target, SerializationContext context)
    {
        Validation.CheckCloudEventArgument(value, nameof(value));
        // The record may have the headers of another event, from which this one was derived.
        context.Headers.Remove(static header => header.Key.Span.StartsWith("ce_"u8) || header.HasKey(ContentTypeHeader));
        if (mode == ContentMode.Structured)
        {
            target.Write(formatter.EncodeStructuredModeMessage(value, out ContentType format).Span);
            context.Headers.Set(RecordHeader.FromText(ContentTypeHeader, format.ToString()));
            return;
        }

        target.Write(formatter.EncodeBinaryModeEventData(value).Span);
        if (formatter.GetOrInferDataContentType(value) is { } contentType)
            context.Headers.Set(RecordHeader.FromText(ContentTypeHeader, contentType));
        context.Headers.Set(RecordHeader.FromText(VersionHeader, value.SpecVersion.VersionId));
        foreach ((CloudEventAttribute attribute, object content) in value.GetPopulatedAttributes())
        {
            if (attribute != value.SpecVersion.DataContentTypeAttribute)
                context.Headers.Set(RecordHeader.FromText(Prefix + attribute.Name, attribute.Format(content)));
        }
    }

    /// <inheritdoc/>
    /// <exception cref="FormatException">The record is no CloudEvent.</exception>
    /// <exception cref="ArgumentException">The event is invalid.</exception>
    public CloudEvent Deserialize(ReadOnlyMemory<byte> data, SerializationContext context)
    {
        string? contentType = context.Headers.GetText(ContentTypeHeader);
        if (MimeUtilities.IsCloudEventsContentType(contentType))
            return formatter.DecodeStructuredModeMessage(data, new ContentType(contentType), extensions);
        string version = context.Headers.GetText(VersionHeader)
            ?? throw new FormatException(
                $"the record is no CloudEvent: it has neither the header {VersionHeader}, nor a {ContentTypeHeader} of application/cloudevents"
            );
        var read = new CloudEvent(
            CloudEventsSpecVersion.FromVersionId(version) ?? throw new FormatException($"version {version} of CloudEvents is unknown"),
            extensions
        )
        {
            DataContentType = contentType,
        };
        foreach (RecordHeader header in context.Headers.ToArray())
        {
            if (header.Key.Span.StartsWith("ce_"u8) && !header.HasKey(VersionHeader) && header.ValueText is { } text)
                read.SetAttributeFromString(header.KeyText[Prefix.Length..].ToLowerInvariant(), text);
        }

        // An event without data has an empty value, because a null one would be a tombstone.
        if (!data.IsEmpty || contentType is not null)
            formatter.DecodeBinaryModeEventData(data, read);
        return Validation.CheckCloudEventArgument(read, nameof(data));
    }
}
