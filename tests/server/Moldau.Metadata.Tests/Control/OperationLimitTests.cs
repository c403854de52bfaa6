using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Tests.Control;

public sealed class OperationLimitTests
{
    private static CreateTopicsRequest Create(params (string Name, int Partitions)[] topics)
    {
        var request = new CreateTopicsRequest();
        foreach ((string name, int partitions) in topics)
            request.Topics.Add(
                new()
                {
                    Name = name,
                    NumPartitions = partitions,
                    ReplicationFactor = 1,
                }
            );
        return request;
    }

    [Fact]
    public void Topics_that_need_more_than_ten_thousand_records_are_refused()
    {
        TestCluster cluster = new TestCluster().With(1);
        CreateTopicsResponse response = cluster.Run(cluster.Controller.CreateTopics(cluster.Context(), Create(("a", 1), ("b", 9_998))));
        Assert.All(response.Topics, topic =>
            Assert.Equal(
                (ErrorCode.PolicyViolation, "Unable to perform excessively large batch operation."),
                ((ErrorCode)topic.ErrorCode, topic.ErrorMessage)
            )
        );
        Assert.Equal(2, response.Topics.Count);
        Assert.Null(cluster.Image.Topics.Find("a"));

        response = cluster.Run(cluster.Controller.CreateTopics(cluster.Context(), Create(("b", 9_999))));
        Assert.Equal(ErrorCode.None, (ErrorCode)response.Topics[0].ErrorCode);
    }

    [Fact]
    public void An_error_that_repeats_a_long_value_fits_into_a_response() =>
        Assert.True(
            System.Text.Encoding.UTF8.GetByteCount(new ApiError(ErrorCode.InvalidConfig, new string('\u20ac', 32_767)).Message!)
                <= short.MaxValue
        );
}
