using Amazon.Runtime;
using Amazon.Runtime.Internal;
using Amazon.S3;

namespace Moldau.ObjectStores.S3;

/// <summary>Leaves out the query parameter <c>x-id</c>, which S3 does not need, and which Google, Huawei and ActiveScale refuse.</summary>
internal sealed class PortableS3Client : AmazonS3Client
{
    public PortableS3Client(AmazonS3Config config)
        : base(config) { }

    public PortableS3Client(AWSCredentials credentials, AmazonS3Config config)
        : base(credentials, config) { }

    protected override void CustomizeRuntimePipeline(RuntimePipeline pipeline)
    {
        base.CustomizeRuntimePipeline(pipeline);
        pipeline.AddHandlerAfter<Marshaller>(new WithoutOperationId());
    }

    private sealed class WithoutOperationId : PipelineHandler
    {
        public override Task<T> InvokeAsync<T>(IExecutionContext executionContext)
        {
            executionContext.RequestContext.Request.SubResources.Remove("x-id");
            return base.InvokeAsync<T>(executionContext);
        }
    }
}
