-- filter_at_far_end
SELECT id, total FROM orders WHERE id + 0 < 1000 AND status = 'done' ORDER BY created DESC LIMIT 20;
-- join_at_far_end
SELECT o.id FROM orders o JOIN users u ON u.id = o.id WHERE u.plan = 'free' ORDER BY o.created DESC LIMIT 20;
-- join_contradictory_filters
SELECT o.id FROM orders o JOIN users u ON u.id = o.user_id WHERE u.plan = 'pro' AND u.email LIKE '%1@example.org' ORDER BY o.created DESC LIMIT 20;
-- join_rare_pattern
SELECT o.id FROM orders o JOIN users u ON u.id = o.user_id WHERE u.email LIKE '%4242@%' ORDER BY o.id DESC LIMIT 20;
-- not_exists_none
SELECT id FROM orders o WHERE NOT EXISTS (SELECT 1 FROM users u WHERE u.id = o.user_id) ORDER BY created DESC LIMIT 20;
-- left_is_null_none
SELECT o.id FROM orders o LEFT JOIN users u ON u.id = o.user_id WHERE u.id IS NULL ORDER BY o.id DESC LIMIT 20;
-- first_key_has_few_values
SELECT id FROM orders ORDER BY status, total, id LIMIT 20;
-- first_key_is_skewed
SELECT id FROM orders ORDER BY shop_id, total, id LIMIT 20;
