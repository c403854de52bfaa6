namespace Moldau.DataFiles.Parquet;

/// <summary>Names the fields and constants of <c>parquet.thrift</c> that are written or read.</summary>
internal static class ThriftFields
{
    public static class FileMetaData
    {
        public const int Version = 1,
            Schema = 2,
            NumRows = 3,
            RowGroups = 4,
            CreatedBy = 6,
            ColumnOrders = 7;
    }

    public static class SchemaElement
    {
        public const int Type = 1,
            TypeLength = 2,
            RepetitionType = 3,
            Name = 4,
            NumChildren = 5,
            ConvertedType = 6,
            Scale = 7,
            Precision = 8,
            FieldId = 9,
            LogicalType = 10;
    }

    public static class Repetition
    {
        public const int Required = 0,
            Optional = 1,
            Repeated = 2;
    }

    public static class ConvertedType
    {
        public const int Utf8 = 0,
            Map = 1,
            List = 3,
            Decimal = 5,
            Date = 6,
            TimeMicros = 8,
            TimestampMicros = 10;
    }

    public static class LogicalType
    {
        public const int String = 1,
            Map = 2,
            List = 3,
            Decimal = 5,
            Date = 6,
            Time = 7,
            Timestamp = 8,
            Uuid = 14;
    }

    public static class DecimalType
    {
        public const int Scale = 1,
            Precision = 2;
    }

    /// <summary>Names the fields of <c>TimeType</c> and <c>TimestampType</c>, and that of microseconds in <c>TimeUnit</c>.</summary>
    public static class TimeType
    {
        public const int IsAdjustedToUtc = 1,
            Unit = 2,
            Micros = 2;
    }

    public static class ColumnOrder
    {
        public const int TypeOrder = 1;
    }

    public static class RowGroupField
    {
        public const int Columns = 1,
            TotalByteSize = 2,
            NumRows = 3,
            FileOffset = 5,
            TotalCompressedSize = 6;
    }

    public static class ColumnChunk
    {
        public const int FileOffset = 2,
            MetaData = 3;
    }

    public static class ColumnMetaData
    {
        public const int Type = 1,
            Encodings = 2,
            PathInSchema = 3,
            Codec = 4,
            NumValues = 5,
            TotalUncompressedSize = 6,
            TotalCompressedSize = 7,
            DataPageOffset = 9,
            DictionaryPageOffset = 11,
            Statistics = 12;
    }

    public static class Codec
    {
        public const int Uncompressed = 0,
            Snappy = 1,
            Gzip = 2,
            Zstd = 6;
    }

    public static class Statistics
    {
        public const int NullCount = 3,
            MaxValue = 5,
            MinValue = 6;
    }

    public static class PageHeader
    {
        public const int Type = 1,
            UncompressedPageSize = 2,
            CompressedPageSize = 3,
            Crc = 4,
            DataPageHeader = 5,
            DictionaryPageHeader = 7;
    }

    /// <summary>Names the fields of <c>DataPageHeader</c>. <c>DictionaryPageHeader</c> has the first two.</summary>
    public static class DataPageHeader
    {
        public const int NumValues = 1,
            Encoding = 2,
            DefinitionLevelEncoding = 3,
            RepetitionLevelEncoding = 4;
    }
}
