package kit;

import java.lang.reflect.Method;
import java.util.Map;
import java.util.function.Function;
import org.mockito.MockMakers;
import org.mockito.Mockito;
import org.objenesis.ObjenesisStd;

/** Objects of Kafka's broker classes that answer a few questions and refuse the rest by name. */
public final class Fakes {
    private Fakes() {}

    public static <T> T of(Class<T> type, Map<String, Function<Object[], Object>> answers) {
        return Mockito.mock(type, Mockito.withSettings().mockMaker(MockMakers.SUBCLASS).stubOnly().defaultAnswer(call -> {
            Method method = call.getMethod();
            Function<Object[], Object> answer = answers.get(method.getName());
            if (answer != null) return answer.apply(call.getArguments());
            if (method.getName().equals("toString")) return "external " + type.getSimpleName();
            if (method.getName().equals("hashCode")) return System.identityHashCode(call.getMock());
            if (method.getName().equals("equals")) return call.getMock() == call.getArgument(0);
            throw new BrokerInternalsError(type.getSimpleName() + "." + method.getName());
        }));
    }

    /** An object whose constructor never ran: only its overridden methods may be called. */
    public static <T> T hollow(Class<T> type) {
        return new ObjenesisStd().newInstance(type);
    }
}
