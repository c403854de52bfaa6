using Moldau.Broker.Coordination.Groups;
using Moldau.Configuration;
using Moldau.Metadata.Configuration;

namespace Moldau.Broker.Tests.Coordination;

public sealed class AssignorNamesTests
{
    [Theory]
    [InlineData("group.consumer.assignors", "sticky")]
    [InlineData("group.consumer.assignors", "simple")]
    [InlineData("group.share.assignors", "range")]
    [InlineData("group.share.assignors", "simple,org.apache.kafka.coordinator.group.assignor.SimpleAssignor")]
    public void An_assignor_that_groups_of_the_type_do_not_have_is_refused(string key, string value)
    {
        ConfigException refusal = Assert.Throws<ConfigException>(() => Read((key, value)));
        Assert.Equal(key, refusal.Key);
    }

    [Fact]
    public void Assignors_have_the_names_of_kafkas_classes_too()
    {
        const string package = "org.apache.kafka.coordinator.group.assignor.";
        GroupCoordinatorOptions options = Read(
            ("group.consumer.assignors", $"{package}RangeAssignor"),
            ("group.share.assignors", $"{package}SimpleAssignor")
        );
        Assert.Equal(["range"], options.Groups.Consumers.Assignors);
    }

    private static GroupCoordinatorOptions Read(params (string Key, string Value)[] settings)
    {
        ConfigValues values = ConfigValues.Parse(
            ConfigCatalog.Broker,
            settings.ToDictionary(static each => each.Key, static each => each.Value)
        );
        // The settings of groups are read later.
        return GroupCoordinatorOptions.From(values, () => values, null!);
    }
}
