package kit;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.CreateAclsRequest;
import org.apache.kafka.common.requests.CreateAclsResponse;
import org.apache.kafka.common.requests.DeleteAclsRequest;
import org.apache.kafka.common.requests.DeleteAclsResponse;
import org.apache.kafka.common.requests.DescribeAclsRequest;
import org.apache.kafka.common.requests.DescribeAclsResponse;
import org.apache.kafka.server.authorizer.AclCreateResult;
import org.apache.kafka.server.authorizer.AclDeleteResult;
import org.apache.kafka.server.authorizer.Action;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;
import org.apache.kafka.server.authorizer.AuthorizationResult;
import org.apache.kafka.server.authorizer.Authorizer;
import org.apache.kafka.server.authorizer.AuthorizerServerInfo;

/** The access rules of an external broker, read and changed with the ACL requests under the brokers' own identity. */
public final class WireAuthorizer implements Authorizer {
    private final Supplier<Wire> wire;

    public WireAuthorizer(Supplier<Wire> wire) {
        this.wire = wire;
    }

    @Override
    public Iterable<AclBinding> acls(AclBindingFilter filter) {
        DescribeAclsResponse response = wire.get().ask(new DescribeAclsRequest.Builder(filter));
        return response == null ? List.of() : DescribeAclsResponse.aclBindings(response.acls());
    }

    @Override
    public List<? extends CompletionStage<AclCreateResult>> createAcls(AuthorizableRequestContext context, List<AclBinding> bindings) {
        CreateAclsResponse response = wire.get().ask(new CreateAclsRequest.Builder(
            new CreateAclsRequestData().setCreations(bindings.stream().map(CreateAclsRequest::aclCreation).collect(Collectors.toList()))));
        if (response == null) throw new IllegalStateException("no answer to CreateAcls");
        return response.data()
            .results()
            .stream()
            .map(
                result ->
                   CompletableFuture.completedFuture(
                    result.errorCode() == 0
                        ? AclCreateResult.SUCCESS
                        : new AclCreateResult((ApiException) Errors.forCode(result.errorCode()).exception(result.errorMessage()))))
            .collect(Collectors.toList());
    }

    @Override
    public List<? extends CompletionStage<AclDeleteResult>> deleteAcls(AuthorizableRequestContext context, List<AclBindingFilter> filters) {
        DeleteAclsResponse response = wire.get().ask(new DeleteAclsRequest.Builder(new DeleteAclsRequestData().setFilters(
            filters.stream().map(DeleteAclsRequest::deleteAclsFilter).collect(Collectors.toList()))));
        if (response == null) throw new IllegalStateException("no answer to DeleteAcls");
        List<CompletableFuture<AclDeleteResult>> results = new ArrayList<>();
        response.filterResults().forEach(
            filterResult ->
               results.add(CompletableFuture.completedFuture(
                filterResult.errorCode() != 0
                    ? new AclDeleteResult((ApiException) Errors.forCode(filterResult.errorCode()).exception(filterResult.errorMessage()))
                    : new AclDeleteResult(
                        filterResult.matchingAcls()
                            .stream()
                            .map(match -> new AclDeleteResult.AclBindingDeleteResult(DeleteAclsResponse.aclBinding(match)))
                            .collect(Collectors.toList())))));
        return results;
    }

    @Override
    public List<AuthorizationResult> authorize(AuthorizableRequestContext context, List<Action> actions) {
        throw new BrokerInternalsError("Authorizer.authorize");
    }

    @Override
    public Map<Endpoint, ? extends CompletionStage<Void>> start(AuthorizerServerInfo info) {
        throw new BrokerInternalsError("Authorizer.start");
    }

    @Override
    public void configure(Map<String, ?> configs) {}

    @Override
    public void close() {}
}
