namespace Moldau.Tiering.Tests.Objects;

/// <summary>Contains manifests that Aiven's plugin 1.0.0 wrote on Apache Kafka 4.3.1.</summary>
internal static class GoldenManifests
{
    public const string Plain =
        "{\"version\":\"1\",\"chunkIndex\":{\"type\":\"fixed\",\"originalChunkSize\":4096,\"originalFileSize\":30385,"
        + "\"transformedChunkSize\":4096,\"finalTransformedChunkSize\":1713},\"segmentIndexes\":{\"offset\":{\"position\":0,"
        + "\"size\":88},\"timestamp\":{\"position\":88,\"size\":132},\"producerSnapshot\":{\"position\":220,\"size\":102},"
        + "\"leaderEpoch\":{\"position\":322,\"size\":8},\"transaction\":{\"position\":330,\"size\":34}},\"compression\":false,"
        + "\"remoteLogSegmentMetadata\":{\"remoteLogSegmentId\":{\"topicIdPartition\":{\"topicId\":\"_ANRYxFKTvucXo55H0z3Tg\","
        + "\"topicPartition\":{\"topic\":\"payments\",\"partition\":0}},\"id\":\"gp0uQBMeS4WzlhXh4P3pBQ\"},\"startOffset\":21,"
        + "\"endOffset\":253,\"maxTimestampMs\":1798307379810,\"brokerId\":1,\"eventTimestampMs\":1798307381204,"
        + "\"segmentLeaderEpochs\":{\"0\":21},\"txnIdxEmpty\":false}}";

    public const string Compressed =
        "{\"version\":\"1\",\"chunkIndex\":{\"type\":\"variable\",\"originalChunkSize\":8192,\"originalFileSize\":30637,"
        + "\"transformedChunks\":\"KLUv/SATmQAAAAAABAAAFKECAAAE5wtpAAAWXw==\"},\"segmentIndexes\":{\"offset\":{\"position\":0,"
        + "\"size\":96},\"timestamp\":{\"position\":96,\"size\":156},\"producerSnapshot\":{\"position\":252,\"size\":148},"
        + "\"leaderEpoch\":{\"position\":400,\"size\":14},\"transaction\":null},\"compression\":true,"
        + "\"remoteLogSegmentMetadata\":{\"remoteLogSegmentId\":{\"topicIdPartition\":{\"topicId\":\"hpwdWMiYSw-nMRwxEONv8A\","
        + "\"topicPartition\":{\"topic\":\"events\",\"partition\":0}},\"id\":\"VTYd-j6hQCyewI7vCaeM2g\"},\"startOffset\":851,"
        + "\"endOffset\":1148,\"maxTimestampMs\":1767405360000,\"brokerId\":1,\"eventTimestampMs\":1798307403507,"
        + "\"segmentLeaderEpochs\":{\"2\":851},\"txnIdxEmpty\":true}}";

    public const string OneCompressedChunk =
        "{\"version\":\"1\",\"chunkIndex\":{\"type\":\"variable\",\"originalChunkSize\":8192,\"originalFileSize\":2872,"
        + "\"transformedChunks\":\"KLUv/SAIQQAAAAAAAQAAB7U=\"},\"segmentIndexes\":{\"offset\":{\"position\":0,\"size\":0},"
        + "\"timestamp\":{\"position\":0,\"size\":12},\"producerSnapshot\":{\"position\":12,\"size\":102},"
        + "\"leaderEpoch\":{\"position\":114,\"size\":14},\"transaction\":null},\"compression\":true,"
        + "\"remoteLogSegmentMetadata\":{\"remoteLogSegmentId\":{\"topicIdPartition\":{\"topicId\":\"_ANRYxFKTvucXo55H0z3Tg\","
        + "\"topicPartition\":{\"topic\":\"payments\",\"partition\":0}},\"id\":\"k6GgE4PTSwqZtNjiiZaqOg\"},\"startOffset\":782,"
        + "\"endOffset\":801,\"maxTimestampMs\":1767401600000,\"brokerId\":1,\"eventTimestampMs\":1798307406089,"
        + "\"segmentLeaderEpochs\":{\"2\":782},\"txnIdxEmpty\":true}}";

    public const string OneLargeChunk =
        "{\"version\":\"1\",\"chunkIndex\":{\"type\":\"fixed\",\"originalChunkSize\":4194304,\"originalFileSize\":32441,"
        + "\"transformedChunkSize\":4194304,\"finalTransformedChunkSize\":32441},\"segmentIndexes\":{\"offset\":{\"position\":0,"
        + "\"size\":96},\"timestamp\":{\"position\":96,\"size\":144},\"producerSnapshot\":{\"position\":240,\"size\":56},"
        + "\"leaderEpoch\":{\"position\":296,\"size\":21},\"transaction\":null},\"compression\":false,"
        + "\"remoteLogSegmentMetadata\":{\"remoteLogSegmentId\":{\"topicIdPartition\":{\"topicId\":\"hpwdWMiYSw-nMRwxEONv8A\","
        + "\"topicPartition\":{\"topic\":\"events\",\"partition\":0}},\"id\":\"YFtFVv3VR0m_H4rSsiUzyA\"},\"startOffset\":1417,"
        + "\"endOffset\":1715,\"maxTimestampMs\":1767487040000,\"brokerId\":1,\"eventTimestampMs\":1798307427162,"
        + "\"segmentLeaderEpochs\":{\"2\":1417,\"4\":1600},\"txnIdxEmpty\":true}}";
}
