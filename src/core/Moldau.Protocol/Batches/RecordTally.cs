namespace Moldau.Protocol.Batches;

/// <summary>
/// Checks the uncompressed records of a produced batch: framing, offset deltas, keys and timestamps. Allocates only for errors.
/// </summary>
internal struct RecordTally
{
    private List<RecordError>? errors;
    private List<RecordError>? objections;
    private bool hasBadTimestamp;

    /// <summary>Gets the maximum create time; -1 for none.</summary>
    public long MaxTimestampMs { get; private set; }

    /// <summary>Gets the index of the first record with the maximum create time; -1 for none.</summary>
    public int IndexOfMaxTimestamp { get; private set; }

    /// <summary>Checks all records. Returns null if they are valid.</summary>
    public static ProduceFailure? Walk(
        ReadOnlySpan<byte> records,
        RecordBatchHeader header,
        bool compressed,
        ProduceValidationOptions options,
        long nowMs,
        out RecordTally tally
    )
    {
        tally = new RecordTally { MaxTimestampMs = -1, IndexOfMaxTimestamp = -1 };
        int count = header.Count!.Value;
        long baseTimestamp = header.BaseTimestamp;
        StricterRule framing = compressed ? StricterRule.CompressedRecords : StricterRule.None;
        TimestampBounds bounds = new(options, header.TimestampType, nowMs);
        int position = 0;
        int wrongDelta = -1;
        IRecordCheck? check = options.Check;
        for (int index = 0; index < count; index++)
        {
            string? error = RecordLayout.Read(records, position, out RecordLayout layout);
            if (error is not null)
                return ProduceFailure.Invalid($"record {index}: {error}", framing);
            position = layout.End;
            if (layout.OffsetDelta != index && wrongDelta < 0)
                wrongDelta = index;
            if (options.KeysRequired && layout.KeyLength < 0)
                tally.AddError(index, timestamp: false, "records of a compacted topic need a key");
            else
                tally.Check(index, unchecked(baseTimestamp + layout.TimestampDelta), bounds);
            if (
                check is not null
                && check.Objection(new CheckedRecord(records, layout)) is { } objection
                && !tally.Object(index, objection, check)
            )
                check = null;
        }

        if (position != records.Length)
            return ProduceFailure.Invalid($"{records.Length - position} bytes follow the last record (records: {count})", framing);
        if (tally.errors is not null)
            return tally.Failure();
        return wrongDelta < 0
            ? null
            : ProduceFailure.Invalid($"the offset delta of record {wrongDelta} is not {wrongDelta}", StricterRule.OffsetDeltas);
    }

    /// <summary>Returns the refusal for the records to which a check has objected; null if there are none.</summary>
    public readonly ProduceFailure? ObjectionOf(IRecordCheck? check)
    {
        if (objections is null)
            return null;
        return check!.IsFinal
            ? new(ErrorCode.InvalidRecord, $"some records are invalid. The first: {objections[0].Message}")
            {
                RecordErrors = objections,
                InResponse = true,
            }
            : new(ErrorCode.KafkaStorageError, objections[0].Message);
    }

    // Returns whether further objections are of use.
    private bool Object(int index, string message, IRecordCheck check)
    {
        (objections ??= []).Add(new(index, message));
        return check.IsFinal && objections.Count < Limits.RecordErrors;
    }

    private void Check(int index, long timestampMs, in TimestampBounds bounds)
    {
        if (timestampMs > MaxTimestampMs)
        {
            MaxTimestampMs = timestampMs;
            IndexOfMaxTimestamp = index;
        }

        if (!bounds.Allow(timestampMs))
            AddError(index, timestamp: true, bounds.Explain(timestampMs));
    }

    private void AddError(int index, bool timestamp, string message)
    {
        hasBadTimestamp |= timestamp;
        errors ??= [];
        if (errors.Count < Limits.RecordErrors)
            errors.Add(new(index, message));
    }

    // As in Kafka, one invalid timestamp determines the error code of the batch.
    private readonly ProduceFailure Failure() =>
        hasBadTimestamp
            ? new(ErrorCode.InvalidTimestamp, "One or more records have been rejected due to invalid timestamp")
            {
                RecordErrors = errors!,
                InResponse = true,
            }
            : new(ErrorCode.InvalidRecord, $"some records are invalid. The first: {errors![0].Message}")
            {
                RecordErrors = errors,
                InResponse = true,
            };
}

/// <summary>The range of timestamps that a batch may have.</summary>
internal readonly struct TimestampBounds
{
    private readonly bool createTime;
    private readonly bool claimsAppendTime;
    private readonly long lowest;
    private readonly long highest;

    public TimestampBounds(ProduceValidationOptions options, TimestampType claimed, long nowMs)
    {
        createTime = options.TimestampType == TimestampType.CreateTime;
        claimsAppendTime = claimed == TimestampType.LogAppendTime;
        lowest = SaturatingAdd(nowMs, -options.TimestampBeforeMaxMs);
        highest = SaturatingAdd(nowMs, options.TimestampAfterMaxMs);
    }

    /// <summary>
    /// Returns whether a timestamp is allowed. A create time must be near the current time, if there is one. A producer cannot set log
    /// append time.
    /// </summary>
    public bool Allow(long timestampMs) =>
        createTime && timestampMs != -1 ? timestampMs >= lowest && timestampMs <= highest : !claimsAppendTime;

    public string Explain(long timestampMs) =>
        createTime && timestampMs != -1
            ? $"the timestamp {timestampMs} is not within [{lowest}, {highest}]"
            : "a producer cannot set log append time";

    private static long SaturatingAdd(long left, long right) => (long)Int128.Clamp((Int128)left + right, long.MinValue, long.MaxValue);
}
