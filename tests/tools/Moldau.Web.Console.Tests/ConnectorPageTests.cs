using System.Net;
using Moldau.Operations.Connectors;

namespace Moldau.Web.Tests;

public sealed class ConnectorPageTests
{
    [Fact]
    public async Task A_failed_task_of_Javas_worker_is_shown_with_its_root_cause_and_without_its_configuration()
    {
        ConnectApi connect = new("user:hunter2@connect.example", TimeSpan.FromMinutes(1), TimeProvider.System, new JavaWorker());
        await using ConsoleCluster cluster = await ConsoleCluster.StartAsync(options: new() { Connect = connect });

        string page = await cluster.Browser.PageAsync("connectors");

        Assert.Equal(
            ["shop <1>", "JdbcSinkConnector", "task 0", "failed", "w:8083", "ConnectException: Exiting Caused by: no table"],
            Assert.Single(PageText.Rows(page))
        );
        Assert.DoesNotContain("hunter2", page, StringComparison.Ordinal);
    }

    private sealed class JavaWorker : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(
                new HttpResponseMessage(HttpStatusCode.OK)
                {
                    Content = new StringContent(
                        """
                        {"shop <1>": {
                          "info": {"type": "sink", "config": {"connector.class": "io.confluent.connect.jdbc.JdbcSinkConnector", "connection.password": "hunter2"}},
                          "status": {
                            "connector": {"state": "RUNNING", "worker_id": "w:8083"},
                            "tasks": [{"id": 0, "state": "FAILED", "worker_id": "w:8083", "trace": "ConnectException: Exiting\n\tat a\nCaused by: no table\n\tat b"}]}}}
                        """
                    ),
                }
            );
    }
}
